// The part of the reconciler that handles the checks of groups, and the start of a group that stays with another group.
#include "clusterd/core/model/catalogue.hpp"
#include "clusterd/core/model/companions.hpp"
#include "clusterd/core/model/mirrors.hpp"
#include "clusterd/core/model/names.hpp"
#include "clusterd/core/model/penalty.hpp"
#include "clusterd/core/reconciler/reconciler.hpp"

namespace clusterd {
namespace {

constexpr Duration longest_wait_for_checks = std::chrono::seconds(10);

// The first run of a check begins within a second, and its verdict may need `failures` runs.
Duration wait_for_first_verdicts(Spec const& spec, GroupSpec const& group) {
    Duration longest{0};
    for (GroupSpec const* member : companions_of(spec, group))
        for (GroupCheckSpec const& check : member->checks)
            longest = std::max(longest, check.health.failures * std::max(check.health.every, check.health.timeout));
    return std::min<Duration>(longest + std::chrono::seconds(2), longest_wait_for_checks);
}

}  // namespace

void Reconciler::configure_group_checks() {
    auto former = std::exchange(group_checks_, {});
    report_.clear_group_checks();
    for (Group& group : groups_) {
        if (!has_checks(*spec_, *group.spec)) group.awaits_checks_until = long_ago;
        if (group.spec->checks.empty()) continue;
        CheckedGroup& checked = group_checks_[group.spec->name] = std::move(former[group.spec->name]);
        checked.place = static_cast<std::size_t>(&group - groups_.data());
        checked.checks.configure(*group.spec);
        group.checks = &checked.checks;
    }
}

void Reconciler::assume_checks(Report const& report) {
    for (Group& group : groups_) {
        group.awaits_checks_until = long_ago;
        if (group.checks == nullptr) continue;
        auto const* const results = check_results(*group.spec, &report);
        group.checks->assume(results != nullptr ? *results : group.checks->results());
    }
}

void Reconciler::take_group_check(Now now, event::HealthResult const& result, Effects& out) {
    auto const found = group_checks_.find(result.resource);
    auto const index = static_cast<std::size_t>(result.check);
    if (found == group_checks_.end() || index >= found->second.checks.results().size()) return;
    auto& [place, checks] = found->second;
    CheckState const before = checks.results()[index].state;
    if (!checks.record(now, index, result.result, result.message)) return;
    agenda_.mark_changed(place);
    CheckState const state = checks.results()[index].state;
    std::string const& label = groups_[place].spec->checks[index].label;
    std::string const& node = name_of(*spec_, self_);
    auto const record = [&](Severity severity, Reason const& reason) {
        out.push_back(record_of(severity, EventKind::group_check, reason, {.group = result.resource}));
    };
    if (state == CheckState::failing) record(Severity::warning, reasons::group_check_fails(label, node, result.message));
    if (state == CheckState::unknown) record(Severity::warning, reasons::group_check_unknown(label, node, result.message));
    if (state == CheckState::passing && before != CheckState::pending)
        record(Severity::info, reasons::group_check_passes(label, node));
}

GroupChecks::Presence Reconciler::presence_of(Group const& group) {
    using Presence = GroupChecks::Presence;
    Presence presence = group.members.empty() && group.is_mine ? Presence::present : Presence::absent;
    for (Local const* member : group.members) {
        if (member->clone || member->warm.finishing()) continue;
        if (member->state == ResourceState::online_pending) return Presence::arriving;
        if (member->state == ResourceState::online) presence = Presence::present;
    }
    return group.moves_here ? Presence::arriving : presence;
}

// When clusterd starts, or the group is new, the owner waits briefly so that the group can start on the healthier node. A group
// that comes here by a move or a takeover never waits.
bool Reconciler::awaits_checks(Now now, Group& group, Rights const& rights, Decision const* decision) {
    if (group.awaits_checks_until == long_ago || decision == nullptr || !rights.may_start) return false;
    auto const decided = decision->groups.find(group.spec->name);
    if (decided == decision->groups.end()) return false;
    if (group.awaits_checks_until == forever) group.awaits_checks_until = now.mono + wait_for_first_verdicts(*spec_, *group.spec);
    NodeIndex const peer = other(self_);
    bool const peer_could_run = rights.joined && !decision->paused[at(peer)] && possible_now(*group.spec, *decision, peer) &&
                                (rights.peer == nullptr || (!rights.peer->leaving && !rights.peer->giving_up));
    Penalty const here = penalty_of(*spec_, *group.spec, &report());
    Penalty const there = penalty_of(*spec_, *group.spec, rights.peer);
    bool const may_leave = here.most > 0 && (here.pending || there.pending || there.certainly_below(here));
    if (decided->second.owner == self_ && peer_could_run && may_leave && now.mono < group.awaits_checks_until) return true;
    group.awaits_checks_until = long_ago;
    return false;
}

// A group with the attribute `with` starts only on a node that has the named group.
bool Reconciler::lacks_companion(Group const& group, Decision const& decision) const {
    for (auto place = group.with; place; place = groups_[*place].with) {
        std::string const& name = groups_[*place].spec->name;
        auto const decided = decision.groups.find(name);
        if (decided == decision.groups.end()) return true;
        if (!owns(name, decided->second) || decided->second.draining_to.value_or(self_) != self_) return true;
    }
    return false;
}

}  // namespace clusterd
