// The services that run on this node, from which the console's wizard lets the user choose.
#include "clusterd/core/model/text.hpp"
#include "clusterd/features/protect/machine/scene.hpp"
#include "clusterd/platform/machine/service/connections.hpp"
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

// The columns of `systemctl list-units` are the unit, three states and the description.
std::string_view description_in_row(std::string_view row) {
    for (int column = 0; column < 4; ++column) row = trim(row.substr(std::min(row.find(' '), row.size())));
    return row;
}

}  // namespace

std::vector<RunningService> running_services(Spec const& spec) {
    std::string const rows =
        required(output_of({"systemctl", "list-units", "--type=service", "--state=running", "--plain", "--no-legend", "--full"}));
    machine::ServiceDescriptions running;
    machine::describe_running_services(running, {.sockets = true});
    machine::SocketTables const sockets{.tcp = net::sockets_seen_by("self")};
    std::vector<RunningService> services;
    for (std::string_view const row : split_lines(rows)) {
        std::string const unit(row.substr(0, row.find(' ')));
        if (!unit.ends_with(".service") || unit.starts_with("clusterd")) continue;
        std::set<int> ports;
        for (UnitListener const& listener : sockets.tcp_listeners_of(running[unit])) ports.insert(listener.port);
        services.push_back({unit,
                            std::string(description_in_row(row)),
                            {ports.begin(), ports.end()},
                            group_with_unit(spec, unit),
                            applications::is_shared_server(unit)});
    }
    return services;
}

}  // namespace clusterd::console_job
