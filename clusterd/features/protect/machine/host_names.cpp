#include "clusterd/features/protect/machine/host_names.hpp"

#include "clusterd/features/protect/machine/places.hpp"
#include "clusterd/features/protect/machine/trees.hpp"
#include "clusterd/platform/machine/system.hpp"
#include "clusterd/platform/machine/texts.hpp"
#include "clusterd/platform/os/unit_files.hpp"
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

bool has_host_name_in_settings(std::string const& path) {
    auto const has_name = [host = own_host_name()](std::string const& file, struct stat const&) {
        return fixes_host_name(machine::text_of_file(file), host);
    };
    return zone_of(path) == Zone::settings && !files_in_tree(path, {}, has_name).empty();
}

bool is_only_one_of_its_kind(std::string const& directory) {
    std::size_t const mark = directory.rfind('@');
    if (mark == std::string::npos || mark < directory.rfind('/')) return false;
    std::string const own = directory.substr(0, mark + 1) + own_host_name();
    return std::ranges::none_of(
        unit_files::entries_of_directory(directory.substr(0, directory.rfind('/'))),
        [&](std::string const& entry) { return entry.starts_with(directory.substr(0, mark + 1)) && !entry.starts_with(own); });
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
