#include "clusterd/platform/machine/system.hpp"

#include "clusterd/core/model/text.hpp"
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
namespace {

bool has_dpkg() {
    return ::access("/var/lib/dpkg/status", R_OK) == 0;
}

// dpkg knows a file by only one of its names in /lib and /usr/lib.
std::string other_usr_name(std::string const& path) {
    return path.starts_with("/usr/") ? path.substr(4) : "/usr" + path;
}

}  // namespace

layouts::Family distribution_family() {
    return program_path("apt-get").empty() ? layouts::Family::red_hat : layouts::Family::debian;
}

std::string program_path(std::string const& name) {
    if (name.empty() || name.starts_with('/')) return name;
    for (char const* const directory : {"/usr/local/sbin/", "/usr/local/bin/", "/usr/sbin/", "/usr/bin/", "/sbin/", "/bin/"})
        if (::access((directory + name).c_str(), X_OK) == 0) return directory + name;
    for (std::string path : layouts::hidden_programs)
        if (path.ends_with("/" + name) && ::access(path.c_str(), X_OK) == 0) return path;
    return {};
}

std::optional<std::string> output_of(std::vector<std::string> command, int worst_code) {
    command[0] = program_path(command[0]);
    if (command[0].empty()) return std::nullopt;
    auto result = os::run_child({.argv = std::move(command), .environment = os::environment_with({"LC_ALL=C"})},
                                {.timeout = std::chrono::seconds(20),
                                 .max_output = 4U << 20U,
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

std::map<std::string, Package> installed_packages() {
    auto const listing =
        has_dpkg()
            ? output_of({"dpkg-query", "-W", "-f", "${db:Status-Status},${Package},${Version},${source:Package},${Depends}\n"})
            : output_of({"rpm", "-qa", "--qf", "installed,%{NAME},%{VERSION}-%{RELEASE},%{SOURCERPM}\n"});
    std::map<std::string, Package> packages;
    for (std::string const& line : words_between(listing.value_or(""), "\n")) {
        auto const fields = words_between(line, ",|");
        if (fields.size() < 4 || fields[0] == "config-files" || fields[0] == "not-installed") continue;
        Package& package = packages[fields[1]] = {fields[2], fields[3], {}};
        for (std::size_t index = 4; index < fields.size(); ++index) {
            std::string_view const needed = trim(fields[index]);
            package.depends.emplace_back(needed.substr(0, needed.find_first_of(" :")));
        }
    }
    return packages;
}

std::optional<std::map<std::string, std::string>> packages_of_files(std::set<std::string> const& paths) {
    std::map<std::string, std::string> packages;
    if (!has_dpkg() || paths.empty()) {
        for (std::string const& path : paths)
            if (auto const name = output_of({"rpm", "-qf", "--qf", "%{NAME}\n", "--", path}))
                packages[path] = name->substr(0, name->find('\n'));
        return packages;
    }
    std::vector<std::string> command{"dpkg-query", "-S", "--"};
    for (std::string const& path : paths) command.insert(command.end(), {path, other_usr_name(path)});
    auto const listing = output_of(command, 1);
    if (!listing) return std::nullopt;
    for (std::string const& line : words_between(*listing, "\n")) {
        std::size_t const colon = line.find(": /");
        if (colon == std::string::npos || line.find("diversion ") < colon) continue;
        std::string const path = line.substr(colon + 2);
        packages[path] = packages[other_usr_name(path)] = line.substr(0, line.find_first_of(":,"));
    }
    return packages;
}

std::vector<std::string> configuration_of_package(std::string const& package) {
    auto const listing = has_dpkg() ? output_of({"dpkg-query", "-L", "--", package}) : output_of({"rpm", "-qc", "--", package});
    auto paths = words_between(listing.value_or(""), "\n");
    std::erase_if(paths, [](std::string const& path) { return !path.starts_with("/etc/"); });
    return paths;
}

}  // namespace clusterd::machine
