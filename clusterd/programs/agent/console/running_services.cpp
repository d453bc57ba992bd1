// The services that run on this node, from which the console's wizard lets the user choose.
#include "clusterd/features/protect/machine/inventory.hpp"
#include "clusterd/platform/machine/service/connections.hpp"
#include "clusterd/platform/os/systemctl.hpp"
#include "clusterd/programs/agent/console/console_job.hpp"
#include "config/edit/edits.hpp"

namespace clusterd::console_job {
namespace {

std::string group_with_unit(Spec const& spec, std::string const& unit) {
    for (GroupSpec const& group : spec.groups)
        for (ResourceSpec const& resource : group.resources)
            if (resource.attributes.contains("unit") && editing::unit_name(resource.attributes.at("unit")) == unit)
                return group.name;
    return {};
}

}  // namespace

std::vector<RunningService> running_services(Spec const& spec) {
    auto const units = required(systemctl::list({"list-units", "--type=service", "--state=running"}, console_tool.timeout));
    machine::ServiceDescriptions running;
    machine::describe_running_services(running, {.sockets = true});
    machine::SocketTables const sockets{.tcp = net::sockets_seen_by("self")};
    std::vector<RunningService> services;
    for (auto const& [unit, description] : units) {
        if (!unit.ends_with(".service") || unit.starts_with("clusterd")) continue;
        std::set<int> ports;
        for (UnitListener const& listener : sockets.tcp_listeners_of(running[unit])) ports.insert(listener.port);
        services.push_back(
            {unit, description, {ports.begin(), ports.end()}, group_with_unit(spec, unit), applications::is_shared_server(unit)});
    }
    return services;
}

}  // namespace clusterd::console_job
