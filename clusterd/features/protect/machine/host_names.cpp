#include "clusterd/features/protect/machine/host_names.hpp"

#include "clusterd/features/protect/machine/places.hpp"
#include "clusterd/platform/machine/texts.hpp"
#include "config/profiles/profile.hpp"

#include <unistd.h>
#include <algorithm>
#include <array>
#include <filesystem>

namespace clusterd::applications {

std::string own_host_name() {
    std::array<char, 256> name{};
    ::gethostname(name.data(), name.size() - 1);
    std::string const whole = name.data();
    return whole.substr(0, whole.find('.'));
}

// A short name, such as db or mail, may be any directory's.
bool is_named_after_host(std::string const& name, std::string const& host) {
    return matches_any({"*@" + host, "*@" + host + ".*"}, name) ||
           (host.size() > 4 && matches_any({host, host + ".*", "*[-_]" + host}, name));
}

bool fixes_host_name(std::string_view text, std::string const& host) {
    return text.find(host) != std::string_view::npos &&
           std::ranges::any_of(machine::effective_lines("", text), [&host](std::string const& line) {
               return std::ranges::count(machine::words_between(line, " \t\"'=:,;@./()<>"), host) > 0;
           });
}

std::string directory_named_after_host(std::string const& tree) {
    std::string const host = own_host_name();
    std::error_code error, ignored;
    int count = 0;
    for (std::filesystem::recursive_directory_iterator it(tree, error), end; !error && it != end && ++count < 5000;
         it.increment(error)) {
        if (it.depth() >= 2) it.disable_recursion_pending();
        if (is_named_after_host(it->path().filename(), host) && it->is_directory(ignored) && !is_scratch(it->path()))
            return it->path();
    }
    return {};
}

}  // namespace clusterd::applications
