#include "clusterd/features/databases/machine/server_units.hpp"

#include "clusterd/adapters/actions/units.hpp"
#include "clusterd/features/databases/machine/programs.hpp"
#include "clusterd/features/databases/machine/steps.hpp"
#include "clusterd/platform/machine/service/connections.hpp"
#include "clusterd/platform/machine/service/processes.hpp"
#include "clusterd/platform/machine/texts.hpp"
#include "clusterd/platform/os/kept_units.hpp"
#include "clusterd/platform/os/systemctl.hpp"
#include "clusterd/wire/actions/units.hpp"
#include "config/file_sets.hpp"

#include <algorithm>
#include <stdexcept>

namespace clusterd::procedures {
namespace {

void enable_wrappers_of(std::string const& unit) {
    for (std::string const& whole : machine::words_between(value_or_stop(systemctl::property(unit, "PartOf")), " "))
        if (auto wrapper = value_or_stop(systemctl::properties(whole, "Type,UnitFileState"));
            wrapper["Type"] == "oneshot" && wrapper["UnitFileState"] == "disabled")
            value_or_stop(systemctl::order({"enable", "--now", "--", whole}));
}

UnitReply perform_on_service(UnitRequest const& request) {
    auto properties = value_or_stop(systemctl::properties(request.server.unit, "Id,LoadState,TriggeredBy,ControlGroup"));
    std::string const unit = properties["Id"];
    if (request.step != UnitStep::inspect && request.step != UnitStep::retire) value_or_stop(os::await_release_of_kept_unit(unit));
    Texts const triggers = machine::words_between(properties["TriggeredBy"], " ");
    Texts starters = triggers;
    starters.push_back(unit);
    Performer units({});
    offer_unit_actions(units);
    auto const change = [&units](UnitChange what, Texts const& names) { units.perform({packed(ChangeUnits{what, names})}); };
    auto const states = unpack<UnitStates>(units.perform({packed(ReadUnits{starters})}));
    UnitReply found{.installed = properties["LoadState"] == "loaded",
                    .running = std::ranges::count(states.running, unit) != 0,
                    .enabled = states.enabled,
                    .listeners = machine::listeners_of(machine::processes_in_cgroup(properties["ControlGroup"]))};
    if (request.step == UnitStep::vacate && found.running) throw std::runtime_error(unit + " is running there");
    if (request.step == UnitStep::vacate) change(UnitChange::stop, triggers);
    if (request.step == UnitStep::retire || request.step == UnitStep::vacate) change(UnitChange::disable, found.enabled);
    // A generator's units enable themselves again.
    Texts disabled = request.enabled;
    std::erase_if(disabled, [&found](std::string const& each) { return std::ranges::count(found.enabled, each) != 0; });
    if (request.step == UnitStep::enable || request.step == UnitStep::start) change(UnitChange::enable, disabled);
    if (request.step == UnitStep::start) machine::start_database_unit(unit);
    if (request.step == UnitStep::start && !request.enabled.empty()) enable_wrappers_of(unit);
    bool const must_stay_off = request.step == UnitStep::retire || request.step == UnitStep::vacate;
    found.starts_at_boot =
        must_stay_off &&
        !std::ranges::all_of(unpack<UnitStates>(units.perform({packed(ReadUnits{starters})})).enabled, os::is_kept_unit);
    return found;
}

// The port only chooses among servers with the same data, because a wrong port may be the reason for the rollback.
std::optional<PackagedDatabase> packaged_server_for(ServerIdentity const& wanted) {
    std::vector<PackagedDatabase> servers = machine::perform_database_request({.server = {.type = wanted.type}}).servers;
    std::erase_if(servers, [&wanted](PackagedDatabase const& each) {
        return wanted.cluster.empty() ? each.data != plain_path(wanted.data) : each.cluster != wanted.cluster;
    });
    if (servers.size() > 1) std::erase_if(servers, [&wanted](PackagedDatabase const& each) { return each.port != wanted.port; });
    return servers.empty() ? std::nullopt : std::optional(servers.front());
}

UnitReply perform_on_database(UnitRequest const& request) {
    auto const server = packaged_server_for(request.server);
    if (!server && request.step == UnitStep::start) throw std::runtime_error("no packaged unit has the server's data directory");
    if (!server) return {};
    if (request.step == UnitStep::vacate && server->running) throw std::runtime_error(server->unit + " is running there");
    if (request.step == UnitStep::retire || request.step == UnitStep::vacate)
        machine::perform_database_request({DatabaseStep::retire, *server});
    if (request.step == UnitStep::start)
        machine::perform_database_request(
            {DatabaseStep::release, *server, "", request.server.password_file, request.own_addresses, request.peer_addresses});
    return {.installed = true, .running = server->running};
}

}  // namespace

std::string perform_unit_step(std::string const& json) {
    UnitReply reply;
    auto const failure = failure_from([&] {
        UnitRequest const request = value_or_stop(parse_unit_request(json));
        reply = request.server.is_database() ? perform_on_database(request) : perform_on_service(request);
    });
    if (failure) reply.error = failure->message;
    return adoption_json(reply);
}

}  // namespace clusterd::procedures
