#include "clusterd/features/setup/command/unit_inspection.hpp"

#include "clusterd/core/model/text.hpp"
#include "clusterd/platform/machine/service/connections.hpp"
#include "clusterd/platform/machine/service/processes.hpp"
#include "clusterd/platform/os/systemctl.hpp"
#include "clusterd/programs/clusterctl/procedures/system_tools.hpp"
#include "config/text/values.hpp"

#include <pwd.h>
#include <sys/stat.h>
#include <algorithm>
#include <set>

namespace clusterd::tool::setup {
namespace {

// systemd prints each listener as in "Listen=[::]:8080 (Stream)".
std::vector<ListeningPort> ports_of_socket(std::string const& socket, std::vector<std::string> const& triggers) {
    if (std::find(triggers.begin(), triggers.end(), socket) == triggers.end()) return {};
    if (value_or_stop(systemctl::property(socket, "ActiveState")) != "active") return {};
    std::vector<ListeningPort> ports;
    std::string const listeners = value_or_stop(systemctl::property(socket, "Listen"));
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
    auto properties = value_or_stop(
        systemctl::properties(unit, "Id,LoadState,ActiveState,TriggeredBy,ConsistsOf,Type,User,DynamicUser,ControlGroup"));
    std::vector<std::string> const processes = machine::processes_in_cgroup(properties["ControlGroup"]);
    UnitFacts facts;
    facts.name = unit;
    facts.real_name = properties["Id"];
    facts.installed = properties["LoadState"] != "not-found";
    facts.masked = properties["LoadState"] == "masked";
    facts.running = properties["ActiveState"] == "active";
    facts.triggers = split_blanks(properties["TriggeredBy"]);
    if (properties["Type"] == "oneshot") facts.wrapped_units = split_blanks(properties["ConsistsOf"]);
    if (properties["DynamicUser"] != "yes") facts.users = users_of(processes, properties["User"]);
    for (auto const& [address, port] : machine::listeners_of(processes))
        facts.ports.push_back({address == "0.0.0.0" ? "" : address, port});
    std::vector<ListeningPort> const socket_ports = ports_of_socket(socket_of(unit), facts.triggers);
    facts.socket_activated = !socket_ports.empty();
    if (facts.socket_activated) facts.ports = socket_ports;
    return facts;
}

}  // namespace clusterd::tool::setup
