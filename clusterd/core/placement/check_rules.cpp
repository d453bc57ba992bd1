#include "clusterd/core/placement/check_rules.hpp"

#include "clusterd/core/model/catalogue.hpp"
#include "clusterd/core/model/companions.hpp"
#include "clusterd/core/model/names.hpp"
#include "clusterd/core/model/penalty.hpp"

#include <algorithm>

namespace clusterd {

bool is_healthier(PlanView const& view, GroupSpec const& group, NodeIndex node) {
    Penalty const there = penalty_of(view.spec, group, view.reports[at(node)]);
    return there.certainly_below(penalty_of(view.spec, group, view.reports[at(other(node))]));
}

bool may_be_less_healthy(PlanView const& view, GroupSpec const& group, NodeIndex node) {
    Penalty const there = penalty_of(view.spec, group, view.reports[at(node)]);
    return there.possibly_above(penalty_of(view.spec, group, view.reports[at(other(node))]));
}

bool failed_recently_on(Spec const& spec, Decision const& decision, GroupSpec const& group, NodeIndex node) {
    return any_companion(spec, group, [&](GroupSpec const& member) {
        auto const decided = decision.groups.find(member.name);
        return decided != decision.groups.end() && std::ranges::count(decided->second.failovers, node, &LedgerEntry::from) > 0;
    });
}

Duration longest_hold(PlanView const& view, GroupSpec const& group) {
    Duration longest{0};
    for (GroupSpec const* member : companions_of(view.spec, group)) longest = std::max(longest, view.failback_hold(*member));
    return longest;
}

std::string check_evidence(PlanView const& view, GroupSpec const& group, NodeIndex owner) {
    constexpr std::size_t longest = 1000;
    std::string evidence;
    for (GroupSpec const* member : companions_of(view.spec, group)) {
        auto const* const results = check_results(*member, view.reports[at(owner)]);
        for (std::size_t index = 0; results != nullptr && index < results->size() && evidence.size() < longest; ++index) {
            GroupCheckReport const& result = (*results)[index];
            if (result.state == CheckState::failing) evidence += member->checks[index].label + ": " + result.message + "; ";
        }
    }
    int const here = penalty_of(view.spec, group, view.reports[at(owner)]).least;
    int const there = penalty_of(view.spec, group, view.reports[at(other(owner))]).most;
    return evidence + text_of(reasons::penalties(here, name_of(view.spec, owner), there, name_of(view.spec, other(owner))));
}

Reason check_note(PlanView const& view, Decision const& decision, GroupSpec const& group) {
    auto const found = decision.groups.find(group.name);
    if (found == decision.groups.end() || found->second.draining_to) return {};
    GroupDecision const& decided = found->second;
    NodeIndex const standby = other(decided.owner);
    std::string const& node = name_of(view.spec, standby);
    if (!group.with.empty()) {
        auto const followed = decision.groups.find(group.with);
        bool const apart = followed != decision.groups.end() && !followed->second.draining_to && followed->second.owner == standby;
        return apart ? reasons::group_is_separated(group.name, group.with, node) : Reason{};
    }
    if (!view.joined || !has_checks(view.spec, group) || decided.maintenance_until != 0) return {};
    if (is_healthier(view, group, standby)) {
        if (failed_recently_on(view.spec, decision, group, standby)) return reasons::check_move_after_failure(group.name, node);
        Duration const hold = longest_hold(view, group);
        return hold > Duration{0} ? reasons::check_move_delayed(group.name, node, (to_ms(hold) + 999) / 1000) : Reason{};
    }
    bool const would_return =
        decided.away_by_failure && group.preferred == standby && group.failback.kind != FailbackSpec::Kind::never;
    return would_return && may_be_less_healthy(view, group, standby) ? reasons::failback_waits_for_checks(group.name, node)
                                                                     : Reason{};
}

std::vector<GroupCheckStatus> check_status(GroupSpec const& group, std::array<Report const*, 2> const& reports) {
    std::vector<GroupCheckStatus> all;
    for (GroupCheckSpec const& check : group.checks) all.push_back({check.label, check.health.type, check.weight, {}});
    for (std::size_t node = 0; node < reports.size(); ++node) {
        auto const* const results = check_results(group, reports[node]);
        for (std::size_t index = 0; results != nullptr && index < all.size(); ++index) all[index].nodes[node] = (*results)[index];
    }
    return all;
}

std::vector<std::string> check_remarks(Spec const& spec, Decision const& decision, std::array<Report const*, 2> const& reports) {
    std::vector<std::string> remarks;
    for (GroupSpec const& group : spec.groups) {
        auto const decided = decision.groups.find(group.name);
        if (decided == decision.groups.end() || !group.with.empty() || !has_checks(spec, group)) continue;
        NodeIndex const owner = decided->second.owner;
        std::string const failing = failing_checks(spec, group, reports[at(owner)]);
        if (failing.empty()) continue;
        bool const may_leave =
            penalty_of(spec, group, reports[at(other(owner))]).most < penalty_of(spec, group, reports[at(owner)]).most;
        bool const can_leave = reports[at(other(owner))] != nullptr && !decision.paused[at(other(owner))];
        auto const remark = may_leave && can_leave ? reasons::forecast_checks_move_group : reasons::forecast_checks_fail;
        remarks.push_back(text_of(remark(failing, group.name, name_of(spec, owner))));
    }
    return remarks;
}

}  // namespace clusterd
