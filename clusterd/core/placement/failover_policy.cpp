#include "clusterd/core/placement/failover_policy.hpp"

#include "clusterd/core/model/catalogue.hpp"
#include "clusterd/core/model/mirrors.hpp"
#include "clusterd/core/model/names.hpp"
#include "clusterd/core/model/obstacles.hpp"
#include "clusterd/core/placement/check_rules.hpp"
#include "clusterd/core/placement/group_cause.hpp"

#include <algorithm>

namespace clusterd {

namespace {

std::string rounded_wait(std::int64_t ms) {
    std::int64_t const seconds = std::max<std::int64_t>(1, (ms + 999) / 1000);
    if (seconds < 120) return std::to_string(seconds) + " s";
    std::int64_t const minutes = (seconds + 59) / 60;
    return minutes < 120 ? std::to_string(minutes) + " min" : std::to_string((minutes + 30) / 60) + " h";
}

std::string time_of_day(int minute) {
    auto const two_digits = [](int n) { return (n < 10 ? "0" : "") + std::to_string(n); };
    return two_digits(minute / 60) + ":" + two_digits(minute % 60);
}

// Covers the reasons that `status` does not already show as a problem of the node.
Reason failback_note(PlanView const& view, GroupSpec const& g, GroupDecision const& d) {
    NodeIndex const home = other(d.owner);
    if (!d.away_by_failure || g.preferred != home || g.failback.kind == FailbackSpec::Kind::never) return {};
    std::string const& node = name_of(view.spec, home);
    auto const failure = std::find_if(d.failovers.rbegin(), d.failovers.rend(), [&](auto const& e) { return e.from == home; });
    if (failure != d.failovers.rend()) {
        std::int64_t const left = failure->wall_ms + to_ms(g.failover_period) - view.now.wall_ms;
        return reasons::failback_delayed_by_failure(g.name, node, rounded_wait(left), failure->resource);
    }
    if (std::string const* const objection = view.failback_objection(g, home))
        return reasons::failback_awaits_target(g.name, node, *objection);
    if (Duration const hold = view.failback_hold(g); hold > Duration{0}) {
        if (decode_cause(d.cause).kind == GroupCause::Kind::warm_start_failed)
            return reasons::failback_delayed_by_warm_start(g.name, node, rounded_wait(to_ms(hold)));
        return reasons::failback_delayed_by_flapping(g.name, node, rounded_wait(to_ms(hold)));
    }
    if (failback_open(g.failback, view.now.local_minute)) return {};
    return reasons::failback_scheduled(g.name, node, time_of_day(g.failback.from_minute));
}

}  // namespace

std::int64_t next_failover_ms(GroupSpec const& group, GroupDecision const& decision) {
    int const beyond = static_cast<int>(decision.failovers.size()) - group.failover_limit;
    if (beyond < 0) return 0;
    if (!group.failover_backoff || decision.failovers.empty()) return no_more_failovers;
    Duration delay = first_failover_delay;
    for (int i = 0; i < beyond && delay < longest_failover_delay; ++i) delay *= 2;
    return decision.failovers.back().wall_ms + to_ms(std::min(delay, longest_failover_delay));
}

bool may_fail_over(GroupSpec const& group, GroupDecision const& decision, Report const& owner, std::int64_t wall_ms) {
    if (!owner.failed_groups.contains(group.name)) return false;
    return leaves_for_obstacle(owner, group) || next_failover_ms(group, decision) <= wall_ms;
}

std::string placement_note(PlanView const& view, Decision const& decision, GroupSpec const& group) {
    if (Reason const note = check_note(view, decision, group)) return text_of(note);
    auto const found = decision.groups.find(group.name);
    if (found == decision.groups.end() || !view.joined) return {};
    GroupDecision const& d = found->second;
    NodeIndex const standby = other(d.owner);
    if (!d.wanted_online || d.draining_to || !possible_now(group, decision, standby)) return {};
    std::string const& node = name_of(view.spec, standby);
    if (ResourceSpec const* r = blocked_only_on(view.spec, group, d, view.facts(standby), view.facts(d.owner)))
        return text_of(reasons::failover_target_blocked(group.name, node, describe_obstacle(view.spec, *r, view.facts(standby))));
    std::int64_t const next = next_failover_ms(group, d);
    if (next != no_more_failovers && next > view.now.wall_ms)
        return text_of(reasons::failover_delayed(group.name, rounded_wait(next - view.now.wall_ms)));
    return text_of(failback_note(view, group, d));
}

}  // namespace clusterd
