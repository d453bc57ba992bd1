#include "clusterd/platform/machine/system.hpp"

#include "clusterd/platform/machine/packages/package_manager.hpp"
#include "clusterd/platform/machine/texts.hpp"
#include "clusterd/platform/os/files.hpp"

#include <ifaddrs.h>
#include <net/if.h>
#include <netdb.h>
#include <array>

namespace clusterd::machine {

std::string text_of_file(std::string const& path) {
    auto text = os::read_file(path, longest_text);
    return text ? std::move(*text) : std::string();
}

std::vector<std::string> paths_matching(std::string const& pattern) {
    return os::glob_paths(pattern, 0);
}

std::vector<std::string> cron_files() {
    std::vector<std::string> files = paths_matching("/etc/crontab");
    for (std::string const folder : {"/etc/cron.*", system_names().cron_tables})
        std::ranges::copy(paths_matching(folder + "/*"), std::back_inserter(files));
    return files;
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
