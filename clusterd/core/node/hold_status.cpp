#include "clusterd/core/node/hold_status.hpp"

#include "clusterd/core/model/catalogue.hpp"
#include "clusterd/core/model/cause.hpp"
#include "clusterd/core/model/mirrors.hpp"

namespace clusterd {
namespace {

HoldStatus status_of_hold(Now now, ResourceSpec const& resource, Hold const& hold) {
    using State = HoldStatus::State;
    bool const is_old = now.wall_ms - hold.since_wall_ms >= to_ms(resource.hold_warning);
    State const usual = is_old ? State::forgotten : State::held;
    return {hold.phase == Hold::Phase::interrupted ? State::interrupted : usual, hold.since_wall_ms,
            resource.attributes.contains("unit") ? resource.attributes.at("unit") : ""};
}

}  // namespace

void add_holds_to_status(Now now, GroupSpec const& spec, GroupDecision const& decided, GroupStatus& group, Status& status) {
    for (std::size_t index = 0; index < spec.resources.size() && !decided.holds.empty(); ++index) {
        ResourceSpec const& resource = spec.resources[index];
        auto const hold = decided.holds.find(resource.name);
        if (hold == decided.holds.end() || !decided.wanted_online) continue;
        if (!hold->second.keeps_stopped() && !resource.traits.replicated) continue;
        ResourceStatus& shown = group.resources[index];
        shown.hold = status_of_hold(now, resource, hold->second);
        if (auto const node = hold->second.disabled_on) shown.hold->disabled_on = status.nodes[at(*node)].name;
        if (hold->second.keeps_stopped() && shown.report.state == ResourceState::offline) {
            shown.report.message = text_of(reasons::resource_is_held());
            shown.report.since_wall_ms = hold->second.since_wall_ms;
        }
    }
    if (ResourceSpec const* const database = decided.held_replica && !decided.pinned_to ? replicated_resource(spec) : nullptr) {
        std::string const& node = status.nodes[at(*decided.held_replica)].name;
        status.warn(Cause::unit_held, "The replica of " + database->name + " on " + node + " was stopped with systemctl.",
                    "Start the database's unit on " + node + ", or run: " + ctl_step("start " + database->name, First::work_done),
                    spec.name);
    }
    if (!decided.pinned_to) return;
    std::string const& owner = status.nodes[at(*decided.pinned_to)].name;
    status.warn(
        Cause::group_pinned, "An update is changing the version of " + spec.name + ", so the group can run only on " + owner + ".",
        advice_from("That ends with the update. If {} is lost for good, '{}' lets the other node start its version on the data.",
                    {owner, ctl_step("update --abort", First::peer_lost)}),
        spec.name);
}

}  // namespace clusterd
