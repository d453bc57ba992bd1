#include "clusterd/core/node/placement_links.hpp"

#include "clusterd/core/model/catalogue.hpp"
#include "clusterd/core/model/names.hpp"
#include "clusterd/core/placement/group_cause.hpp"

#include <algorithm>

namespace clusterd {
namespace {

NodeIndex destination_of(GroupDecision const& group) {
    return group.draining_to.value_or(group.owner);
}

bool is_placed_anew(Decision const* base, std::string const& name, GroupDecision const& group) {
    if (base == nullptr) return true;
    auto const before = base->groups.find(name);
    return before == base->groups.end() || before->second.cause != group.cause ||
           destination_of(before->second) != destination_of(group);
}

Grounds grounds_of(PlanView const& view, std::string const& name, GroupDecision const& group) {
    using enum GroupCause::Kind;
    GroupCause const cause = decode_cause(group.cause);
    Report const* const report = view.reports[at(group.owner)];
    switch (cause.kind) {
        case node_lost:
        case newest_replica_lost:
            return {Grounds::Kind::node, name_of(view.spec, view.self)};
        case node_stopping:
        case node_stepping_down:
            return {Grounds::Kind::node, cause.node};
        case resource_blocked:
            return {Grounds::Kind::resource, cause.node, cause.subject};
        case resource_failed:
        case resource_failed_counted:
            if (report == nullptr || !report->resources.contains(cause.subject)) return {};
            return {Grounds::Kind::resource, cause.node, cause.subject, report->resources.at(cause.subject).restarts_in_window + 1};
        case checks_fail:
            if (report == nullptr || !report->group_checks.contains(name)) return {};
            return {
                Grounds::Kind::checks, cause.node, "",
                static_cast<int>(std::ranges::count(report->group_checks.at(name), CheckState::failing, &GroupCheckReport::state))};
        default:
            return {};
    }
}

// For a group that a command moves without naming it, as `pause --drain` does.
PlannedEvent event_of_ordered_move(Spec const& spec, std::string const& name, GroupDecision const& group) {
    Reason const moves =
        reasons::group_moves(describe_cause(group.cause), name_of(spec, group.owner), name_of(spec, destination_of(group)));
    return {.group = name,
            .text = text_of(moves),
            .kind = EventKind::moves_away,
            .code = moves.code,
            .grounds = {Grounds::Kind::command}};
}

}  // namespace

void link_placements(PlanView const& view, Decision const* base, Decision const& next, std::vector<PlannedEvent>& events) {
    std::map<std::string, std::size_t> announced;
    for (std::size_t index = 0; index < events.size(); ++index) {
        PlannedEvent const& event = events[index];
        bool const by_planner = event.kind != EventKind::command && !event.links.cause.empty();
        if (by_planner || event.code == ReasonCode::operator_moved_group) announced[event.group] = index;
    }
    for (auto const& [name, group] : next.groups) {
        if (!is_placed_anew(base, name, group)) continue;
        auto const found = announced.find(name);
        bool const has_event = found != announced.end();
        if (!has_event && !group.draining_to) continue;
        PlannedEvent& event =
            has_event ? events[found->second] : events.emplace_back(event_of_ordered_move(view.spec, name, group));
        if (has_event) event.grounds = grounds_of(view, name, group);
        event.links.cause = describe_cause(group.cause);
        event.links.placed_on = name_of(view.spec, destination_of(group));
    }
    for (PlannedEvent& event : events) event.links.decision = next.id;
}

}  // namespace clusterd
