#include "clusterd/platform/machine/listeners.hpp"

#include "clusterd/core/model/text.hpp"
#include "clusterd/platform/os/files.hpp"
#include "clusterd/platform/os/unit_files.hpp"
#include "config/text/values.hpp"

#include <cstring>
#include <set>

namespace clusterd::machine {
namespace {

// The kernel writes ADDRESS:PORT in hexadecimal, with the address in 32-bit words of the machine's byte order.
UnitListener listener_of(std::string const& text) {
    std::size_t const colon = std::min<std::size_t>(text.find(':'), 32);
    IpAddress address{.v6 = colon == 32};
    for (std::size_t word = 0; word < colon / 8; ++word) {
        auto const number = static_cast<std::uint32_t>(std::strtoul(text.substr(8 * word, 8).c_str(), nullptr, 16));
        std::memcpy(address.bytes.data() + 4 * word, &number, sizeof number);
    }
    bool const everywhere = address.v6 && address.bytes == IpAddress().bytes;
    return {everywhere ? "" : format_address(address), static_cast<int>(std::strtol(text.substr(colon + 1).c_str(), nullptr, 16))};
}

}  // namespace

std::vector<std::string> processes_in_cgroup(std::string const& cgroup) {
    std::vector<std::string> processes;
    for (char const* const root : {"/sys/fs/cgroup", "/sys/fs/cgroup/systemd"}) {
        auto const text = os::read_file(root + cgroup + "/cgroup.procs", 1U << 20U);
        if (cgroup.empty() || !text) continue;
        for (std::string_view const line : split_lines(*text)) processes.emplace_back(line);
        break;
    }
    return processes;
}

std::vector<UnitListener> listeners_of(std::vector<std::string> const& processes) {
    std::set<std::string> descriptors;
    std::error_code ignored;
    for (std::string const& process : processes)
        for (auto const& entry : unit_files::entries_of_directory("/proc/" + process + "/fd"))
            descriptors.insert(std::filesystem::read_symlink(entry, ignored));
    std::vector<UnitListener> ports;
    for (char const* const path : {"/proc/net/tcp", "/proc/net/tcp6"}) {
        std::ifstream table(path);
        for (std::string line; std::getline(table, line);) {
            auto const columns = split_blanks(line);
            bool const listens = columns.size() > 9 && columns[3] == "0A";
            if (listens && descriptors.contains("socket:[" + columns[9] + "]")) ports.push_back(listener_of(columns[1]));
        }
    }
    return ports;
}

}  // namespace clusterd::machine
