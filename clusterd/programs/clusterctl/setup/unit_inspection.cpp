// See unit_inspection.hpp.
#include "clusterd/programs/clusterctl/setup/unit_inspection.hpp"

#include "clusterd/core/model/text.hpp"
#include "clusterd/platform/os/files.hpp"
#include "clusterd/platform/os/unit_files.hpp"
#include "clusterd/programs/clusterctl/setup/system_tools.hpp"
#include "config/text/values.hpp"

#include <pwd.h>
#include <sys/stat.h>
#include <algorithm>
#include <cstring>
#include <set>

namespace clusterd::tool::setup {
namespace {

std::vector<std::string> processes_in(std::string const& cgroup) {
    std::vector<std::string> processes;
    for (char const* const root : {"/sys/fs/cgroup", "/sys/fs/cgroup/systemd"}) {
        auto const text = os::read_file(root + cgroup + "/cgroup.procs", 1U << 20U);
        if (cgroup.empty() || !text) continue;
        for (std::string_view const line : split_lines(*text)) processes.emplace_back(line);
        break;
    }
    return processes;
}

// The kernel writes ADDRESS:PORT in hexadecimal, with the address in 32-bit words of the machine's byte order.
ListeningPort listener_of(std::string const& text) {
    std::size_t const colon = std::min<std::size_t>(text.find(':'), 32);
    IpAddress address{.v6 = colon == 32};
    for (std::size_t word = 0; word < colon / 8; ++word) {
        auto const number = static_cast<std::uint32_t>(std::strtoul(text.substr(8 * word, 8).c_str(), nullptr, 16));
        std::memcpy(address.bytes.data() + 4 * word, &number, sizeof number);
    }
    bool const everywhere = address.bytes == IpAddress().bytes;
    return {everywhere ? "" : format_address(address), static_cast<int>(std::strtol(text.substr(colon + 1).c_str(), nullptr, 16))};
}

std::vector<ListeningPort> ports_of(std::vector<std::string> const& processes) {
    std::set<std::string> descriptors;
    std::error_code ignored;
    for (std::string const& process : processes)
        for (auto const& entry : unit_files::entries_of_directory("/proc/" + process + "/fd"))
            descriptors.insert(std::filesystem::read_symlink(entry, ignored));
    std::vector<ListeningPort> ports;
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

// systemd prints each listener as in "Listen=[::]:8080 (Stream)".
std::vector<ListeningPort> ports_of_socket(std::string const& socket, std::vector<std::string> const& triggers) {
    if (std::find(triggers.begin(), triggers.end(), socket) == triggers.end()) return {};
    if (unit_properties(socket, "ActiveState")["ActiveState"] != "active") return {};
    std::vector<ListeningPort> ports;
    std::string const listeners = run_systemctl({"show", "--property=Listen", "--value", "--", socket});
    for (std::string_view const line : split_lines(listeners)) {
        std::size_t const colon = line.rfind(':');
        if (!line.ends_with(" (Stream)") || line.starts_with('/') || line.starts_with('@') || colon == std::string_view::npos)
            continue;
        std::string const address(trim(line.substr(0, colon), "[]"));
        auto const port = parse_integer(line.substr(colon + 1, line.rfind(' ') - colon - 1));
        if (port) ports.push_back({address == "::" || address == "0.0.0.0" ? "" : address, static_cast<int>(*port)});
    }
    return ports;
}

std::vector<std::string> users_of(std::vector<std::string> const& processes, std::string const& configured) {
    std::set<std::string> users{configured};
    for (std::string const& process : processes) {
        struct stat status{};
        passwd const* const entry = ::stat(("/proc/" + process).c_str(), &status) == 0 ? ::getpwuid(status.st_uid) : nullptr;
        if (entry != nullptr) users.insert(entry->pw_name);
    }
    users.erase("");
    users.erase("root");
    return {users.begin(), users.end()};
}

}  // namespace

UnitFacts inspect_unit(std::string const& unit) {
    auto properties = unit_properties(unit, "Id,LoadState,ActiveState,TriggeredBy,ConsistsOf,Type,User,DynamicUser,ControlGroup");
    std::vector<std::string> const processes = processes_in(properties["ControlGroup"]);
    UnitFacts facts;
    facts.name = unit;
    facts.real_name = properties["Id"];
    facts.installed = properties["LoadState"] != "not-found";
    facts.masked = properties["LoadState"] == "masked";
    facts.running = properties["ActiveState"] == "active";
    facts.triggers = split_blanks(properties["TriggeredBy"]);
    if (properties["Type"] == "oneshot") facts.wrapped_units = split_blanks(properties["ConsistsOf"]);
    if (properties["DynamicUser"] != "yes") facts.users = users_of(processes, properties["User"]);
    facts.ports = ports_of(processes);
    std::vector<ListeningPort> const socket_ports = ports_of_socket(socket_of(unit), facts.triggers);
    facts.socket_activated = !socket_ports.empty();
    if (facts.socket_activated) facts.ports = socket_ports;
    return facts;
}

}  // namespace clusterd::tool::setup
