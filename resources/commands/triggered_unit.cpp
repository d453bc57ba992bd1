// See triggered_unit.hpp.
#include "resources/commands/triggered_unit.hpp"

#include "resources/commands/unit_problems.hpp"

#include <fmt/format.h>

namespace clusterd {
namespace {

Result<UnitState> loaded_triggered_service(SystemdManager& systemd, std::string const& service, std::string const& shown_as) {
    auto state = systemd.state(service);
    if (!state || state->load == "loaded") return state;
    return Error{fmt::format("the unit starts {}, which is {} on this node", shown_as,
                             state->load == "not-found" ? "not installed" : state->load)};
}

// A socket with Accept=yes starts an instance for each connection. systemd puts them into a slice named after the template.
Result<TriggeredUnit> instances_of_socket(SystemdManager& systemd, std::string const& socket) {
    std::string const prefix = socket.substr(0, std::min(socket.find('@'), socket.rfind('.')));
    std::string const id = prefix + "@.service";
    auto const instance = loaded_triggered_service(systemd, prefix + "@clusterd.service", id);
    if (!instance) return Error{instance.error()};
    std::string slice = "system-";
    for (char const c : prefix) slice += c == '-' ? "\\x2d" : std::string(1, c);
    slice += ".slice";
    if (instance->slice != slice)
        return Error{fmt::format(
            "the unit starts {}, which sets Slice={}. clusterd can kill instances of this service only in the default slice", id,
            instance->slice)};
    return TriggeredUnit{id, slice, "/system.slice/" + slice, {}, false, systemd.has_own_root(instance->id)};
}

}  // namespace

Result<TriggeredUnit> find_triggered_unit(SystemdManager& systemd, std::string const& trigger) {
    UnitRelations const relations = systemd.relations(trigger);
    if (relations.accepts) return instances_of_socket(systemd, trigger);
    if (relations.triggers.size() != 1 || !relations.triggers.front().ends_with(".service"))
        return Error{"the unit does not start a service, so clusterd would be unable to kill the processes that the unit starts"};
    auto const service = loaded_triggered_service(systemd, relations.triggers.front(), relations.triggers.front());
    if (!service) return Error{service.error()};
    std::string const cgroup = service->cgroup.empty() ? cgroup_of_unit(service->slice, service->id) : service->cgroup;
    if (cgroup.empty())
        return Error{fmt::format("the unit starts {}, which sets Slice=-.slice. clusterd cannot kill a service in the root slice",
                                 service->id)};
    return TriggeredUnit{service->id,
                         service->id,
                         cgroup,
                         unit_is_enabled(*service) ? how_to_disable_unit(*service) : "",
                         !service->ended(),
                         systemd.has_own_root(service->id)};
}

}  // namespace clusterd
