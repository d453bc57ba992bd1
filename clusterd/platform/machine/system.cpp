#include "clusterd/platform/machine/system.hpp"

#include "clusterd/platform/machine/texts.hpp"
#include "clusterd/platform/os/files.hpp"
#include "clusterd/platform/os/run_child.hpp"

#include <glob.h>
#include <ifaddrs.h>
#include <net/if.h>
#include <netdb.h>
#include <unistd.h>
#include <array>

namespace clusterd::machine {

std::string program_path(std::string const& name) {
    if (name.empty() || name.starts_with('/')) return name;
    for (char const* const directory : {"/usr/local/sbin/", "/usr/local/bin/", "/usr/sbin/", "/usr/bin/", "/sbin/", "/bin/"})
        if (::access((directory + name).c_str(), X_OK) == 0) return directory + name;
    for (std::string path : layouts::hidden_programs)
        if (path.ends_with("/" + name) && ::access(path.c_str(), X_OK) == 0) return path;
    return {};
}

std::optional<std::string> output_of(std::vector<std::string> command, int worst_code, std::size_t most_bytes) {
    command[0] = program_path(command[0]);
    if (command[0].empty()) return std::nullopt;
    auto result = os::run_child({.argv = std::move(command), .environment = os::environment_with({"LC_ALL=C"})},
                                {.timeout = std::chrono::seconds(20),
                                 .max_output = most_bytes,
                                 .errors = os::ErrorOutput::discarded,
                                 .kill_on_excess_output = true});
    if (!result || result->end != os::RunEnd::exited || result->status.code < 0 || result->status.code > worst_code)
        return std::nullopt;
    return std::move(result->output);
}

std::string text_of_file(std::string const& path) {
    auto text = os::read_file(path, longest_text);
    return text ? std::move(*text) : std::string();
}

std::vector<std::string> paths_matching(std::string const& pattern) {
    glob_t found{};
    std::vector<std::string> paths;
    if (::glob(pattern.c_str(), 0, nullptr, &found) == 0) paths.assign(found.gl_pathv, found.gl_pathv + found.gl_pathc);
    ::globfree(&found);
    return paths;
}

std::vector<std::string> own_addresses() {
    std::vector<std::string> addresses;
    ifaddrs* first = nullptr;
    if (::getifaddrs(&first) != 0) return addresses;
    for (ifaddrs const* each = first; each != nullptr; each = each->ifa_next) {
        std::array<char, NI_MAXHOST> text{};
        if (each->ifa_addr != nullptr && (each->ifa_flags & IFF_LOOPBACK) == 0 &&
            ::getnameinfo(each->ifa_addr, sizeof(sockaddr_in6), text.data(), NI_MAXHOST, nullptr, 0, NI_NUMERICHOST) == 0)
            addresses.emplace_back(text.data());
    }
    ::freeifaddrs(first);
    return addresses;
}

}  // namespace clusterd::machine
