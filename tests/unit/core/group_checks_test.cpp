// The checks of a group, the roles for its hooks, and groups that stay together: each rule on its own.
#include "clusterd/core/model/catalogue.hpp"
#include "clusterd/core/model/companions.hpp"
#include "clusterd/core/placement/check_rules.hpp"
#include "clusterd/core/placement/group_cause.hpp"
#include "clusterd/core/placement/group_role.hpp"
#include "tests/unit/core/planner_table.hpp"

namespace clusterd::policy {
namespace {

using enum CheckState;

GroupCheckSpec weighted_check(std::string label, int weight) {
    GroupCheckSpec check;
    check.label = std::move(label);
    check.weight = weight;
    check.rise = 3;
    return check;
}

Spec web_with_two_checks() {
    Spec spec = web_spec();
    spec.groups[0].checks = {weighted_check("proxy", 100), weighted_check("cache", 10)};
    return spec;
}

struct CheckTable : Table {
    CheckTable() : Table(web_with_two_checks()) {
        results(a, passing, passing);
        results(b, passing, passing);
    }
    void results(NodeIndex node, CheckState proxy, CheckState cache) { reports[at(node)].group_checks["web"] = {{proxy}, {cache}}; }
    [[nodiscard]] PlanView view() const { return {spec, {&reports.front(), &reports.back()}, self, joined, false, now}; }
};

TEST(GroupChecks, TheGroupMovesToTheLowerPenaltyAndSaysWhy) {
    CheckTable table;
    table.results(a, failing, passing);
    table.results(b, passing, failing);
    EXPECT_EQ(table.go().draining_to, b);
    EXPECT_EQ(decode_cause(table.web().cause), (GroupCause{GroupCause::Kind::checks_fail, "alpha", "proxy"}));
    EXPECT_EQ(table.reasons.at(0).kind, EventKind::healthier_node);
    EXPECT_TRUE(table.reasons.at(0).evidence.ends_with(text_of(reasons::penalties(100, "alpha", 10, "beta"))));
    table.say(a, ResourceState::offline);
    EXPECT_EQ(table.go_on().owner, b);
    EXPECT_TRUE(table.web().failovers.empty());
}

TEST(GroupChecks, TheGroupStaysOnlineIfBothNodesFail) {
    CheckTable table;
    table.results(a, failing, passing);
    table.results(b, failing, passing);
    EXPECT_FALSE(table.look().changed);
}

TEST(GroupChecks, AMissingResultNeverMovesTheGroup) {
    for (CheckState const missing : {pending, unknown}) {
        CheckTable table;
        table.results(a, missing, passing);
        EXPECT_FALSE(table.look().changed);
        table.results(a, failing, passing);
        table.results(b, missing, passing);
        EXPECT_FALSE(table.look().changed);
        table.results(b, passing, missing);  // Whatever the cache check says, beta is healthier.
        EXPECT_TRUE(table.look().changed);
        table.reports[at(b)].group_checks.clear();
        EXPECT_FALSE(table.look().changed);
    }
}

TEST(GroupChecks, AFailureCountsOnlyWhenItHasSettledUnderThisDecision) {
    CheckTable table;
    table.results(a, failing, passing);
    table.reports[at(a)].group_checks["web"][0].settling = true;
    EXPECT_FALSE(table.look().changed);
    table.results(a, failing, passing);
    --table.reports[at(a)].under.index;
    EXPECT_FALSE(table.look().changed);
}

TEST(GroupChecks, MaintenanceAPauseAndARecentFailureKeepTheGroupInPlace) {
    CheckTable table;
    table.results(a, failing, passing);
    table.web().maintenance_until = maintenance_without_end;
    EXPECT_FALSE(table.look().changed);
    table.web() = {};
    table.decision.paused[at(b)] = true;
    EXPECT_FALSE(table.look().changed);
    table.decision.paused[at(b)] = false;
    table.web().failovers.push_back({table.now.wall_ms, b, "server"});
    EXPECT_FALSE(table.look().changed);
    EXPECT_EQ(check_note(table.view(), table.decision, table.group()).code, ReasonCode::check_move_after_failure);
}

TEST(GroupChecks, RepeatedMovesAreDelayed) {
    CheckTable table;
    table.results(a, failing, passing);
    FailbackHolds holds;
    PlanView view = table.view();
    view.failback_holds = &holds;
    holds.left_for_obstacle("web", view.now.mono);
    EXPECT_TRUE(plan(view, table.decision).reasons.at(0).for_obstacle);
    holds.left_for_obstacle("web", view.now.mono);
    EXPECT_FALSE(plan(view, table.decision).changed);
    EXPECT_EQ(check_note(view, table.decision, table.group()).code, ReasonCode::check_move_delayed);
    view.now = at_time(10s);
    EXPECT_TRUE(plan(view, table.decision).changed);
}

TEST(GroupChecks, FailbackWaitsUntilThePreferredNodeIsAsHealthy) {
    CheckTable table;
    table.group().preferred = a;
    table.group().failback.kind = FailbackSpec::Kind::immediate;
    table.results(a, failing, passing);
    EXPECT_EQ(table.go().draining_to, b);
    table.say(a, ResourceState::offline);
    EXPECT_EQ(table.go().owner, b);
    EXPECT_FALSE(table.look().changed);
    EXPECT_EQ(check_note(table.view(), table.decision, table.group()).code, ReasonCode::failback_waits_for_checks);
    table.results(a, pending, passing);
    EXPECT_FALSE(table.look().changed);
    table.results(a, passing, passing);
    EXPECT_EQ(table.go_on().owner, a);
}

struct CountedCheck {
    explicit CountedCheck(int unknown_failures = 0) {
        GroupSpec spec = web_with_two_checks().groups[0];
        spec.checks[0].health.unknown_failures = unknown_failures;
        checks.configure(spec);
    }
    CheckState after(Health result, int times = 1) {
        for (int count = 0; count < times; ++count) checks.record(at_time(0s), 0, result, "message");
        return checks.results()[0].state;
    }
    bool settling(Duration since, GroupChecks::Presence presence) {
        checks.observe(at_time(since).mono, presence);
        return checks.results()[0].settling;
    }
    GroupChecks checks;
};

TEST(GroupChecks, ACheckFallsAndRises) {
    CountedCheck check;
    EXPECT_EQ(check.after(Health::failed), pending);
    EXPECT_EQ(check.after(Health::degraded), passing);
    EXPECT_EQ(check.after(Health::failed), passing);
    EXPECT_EQ(check.after(Health::failed), failing);
    EXPECT_EQ(check.after(Health::ok, 2), failing);
    EXPECT_EQ(check.after(Health::unknown, 5), failing);
    EXPECT_EQ(check.after(Health::ok, 2), failing);
    EXPECT_EQ(check.after(Health::ok), passing);
    EXPECT_EQ(check.after(Health::unknown, 2), unknown);
    EXPECT_EQ(CountedCheck(3).after(Health::unknown, 3), failing);
}

TEST(GroupChecks, ACheckSettlesAfterTheGroupHasStarted) {
    using enum GroupChecks::Presence;
    CountedCheck check;
    check.after(Health::failed, 2);
    EXPECT_FALSE(check.settling(0s, absent));
    EXPECT_TRUE(check.settling(0s, arriving));
    EXPECT_TRUE(check.settling(60s, present));
    EXPECT_EQ(check.checks.next_wakeup(), at_time(64s).mono);
    EXPECT_FALSE(check.settling(64s, present));
    check.settling(70s, absent);
    check.after(Health::ok, 3);
    EXPECT_FALSE(check.settling(71s, arriving));
}

TEST(GroupChecks, TheFirstStartWaitsForResultsButNotForEver) {
    for (bool const passes : {true, false}) {
        Bench bench(web_with_two_checks());
        bench.rights.joined = true;
        bench.settle();
        EXPECT_EQ(bench.of("ip").message, text_of(reasons::group_waits_for_checks()));
        bench.check("web", Health::ok, 0);
        if (passes) bench.check("web", Health::ok, 1);
        bench.settle();
        bench.pass(passes ? 0s : 4s);
        EXPECT_TRUE(bench.all_online());
    }
    Bench alone(web_with_two_checks());
    alone.settle();
    EXPECT_TRUE(alone.all_online());
}

TEST(GroupRoles, FollowTheGroupButNotARestart) {
    Spec spec = web_with_two_checks();
    spec.groups[0].hooks.emplace_back();
    Bench bench(spec);
    GroupRole role = GroupRole::undecided;
    auto const next = [&] {
        bench.settle();
        return role =
                   next_role(role, spec.groups[0], {bench.report(), &bench.decision, bench.rights.may_run, bench.rights.may_start});
    };
    bench.slow = {"server"};
    EXPECT_EQ(next(), GroupRole::undecided);
    bench.slow.clear();
    EXPECT_EQ(next(), GroupRole::active);
    bench.breaks("disk");
    EXPECT_EQ(next(), GroupRole::active);
    bench.web().draining_to = b;
    bench.slow = {"ip"};
    EXPECT_EQ(next(), GroupRole::active);
    bench.slow.clear();
    EXPECT_EQ(next(), GroupRole::standby);
    bench.check("web", Health::ok, 1);
    bench.check("web", Health::failed);
    bench.check("web", Health::failed);
    EXPECT_EQ(next(), GroupRole::fault);
    spec.groups[0].checks[0].is_fault = false;
    EXPECT_EQ(next(), GroupRole::standby);
    bench.web().draining_to.reset();
    EXPECT_EQ(next(), GroupRole::active);
    bench.breaks("server", "not installed", false);
    EXPECT_EQ(next(), GroupRole::fault);
}

Spec web_with_db() {
    Spec spec = web_with_two_checks();
    spec.groups[0].with = "db";
    spec.groups.push_back(group("db", {resource("engine")}));
    link_companions(spec);
    return spec;
}

struct CompanionTable : Table {
    CompanionTable() : Table(web_with_db()) {
        decision.groups["db"] = {};
        for (Report& report : reports) report.group_checks["web"] = {{passing}, {passing}};
    }
    GroupDecision& db() { return decision.groups.at("db"); }
    CommandVerdict move(std::string const& target) {
        PlanView const view{spec, {&reports.front(), &reports.back()}, self, joined, false, now};
        return apply_command(view, {.id = "1", .verb = Verb::move, .target = target, .to = {}, .user = {}}, decision);
    }
};

TEST(Companions, ArePlacedWhereTheAnchorPrefers) {
    CompanionTable table;
    table.spec.groups[1].preferred = b;
    table.decision.groups.clear();
    EXPECT_EQ(table.go().owner, b);
    EXPECT_EQ(table.db().owner, b);
}

TEST(Companions, AFailureOfEitherMovesBothInOneDecision) {
    for (auto const& [failed, resource] : {std::pair("web", "server"), std::pair("db", "engine")}) {
        CompanionTable table;
        table.spec.groups[1].preferred = a;
        table.spec.groups[1].failback.kind = FailbackSpec::Kind::immediate;
        table.reports[at(a)].failed_groups[failed] = resource;
        EXPECT_EQ(table.go().draining_to, b);
        EXPECT_EQ(table.db().draining_to, b);
        table.say(a, ResourceState::offline);
        table.reports[at(a)].failed_groups.clear();
        EXPECT_EQ(table.go().owner, b);
        EXPECT_FALSE(table.look().changed) << "They must not fail back to where one of them has failed.";
        table.decision.groups.at(failed).failovers.clear();
        EXPECT_EQ(table.go().draining_to, a);
    }
}

TEST(Companions, AStoppedCompanionIsNotHandedOverInTheDecisionThatDrainsIt) {
    CompanionTable table;
    table.say(a, ResourceState::offline);
    table.fails_on(a);
    table.go();
    EXPECT_EQ(table.db().owner, a);
    EXPECT_EQ(table.db().draining_to, b);
}

TEST(Companions, ShareTheirChecks) {
    CompanionTable table;
    table.reports[at(a)].group_checks["web"][1].state = failing;
    EXPECT_EQ(table.go().draining_to, b);
    EXPECT_EQ(table.db().draining_to, b);
}

TEST(Companions, NoneMovesUnlessAllCan) {
    CompanionTable table;
    table.db().maintenance_until = maintenance_without_end;
    table.fails_on(a);
    EXPECT_FALSE(table.look().changed);
    EXPECT_EQ(table.move("web").code, ReasonCode::companion_cannot_move);
    EXPECT_FALSE(table.web().draining_to);
    table.db().maintenance_until = 0;
    EXPECT_TRUE(table.move("web").changed);
    EXPECT_EQ(table.db().draining_to, b);
}

TEST(Companions, ASeparatedGroupRejoinsItsAnchor) {
    CompanionTable table;
    table.db().owner = b;
    EXPECT_EQ(table.go().draining_to, b);
    EXPECT_FALSE(table.db().draining_to);
}

TEST(Companions, AGroupStartsOnlyOnTheNodeOfItsCompanion) {
    Bench bench(web_with_db());
    bench.decision.groups.at("db").owner = b;
    bench.settle();
    EXPECT_EQ(bench.state("ip"), ResourceState::offline);
    EXPECT_EQ(bench.of("ip").message, text_of(reasons::group_waits_for_companion("db")));
    bench.decision.groups.at("db").owner = a;
    bench.decide();
    EXPECT_TRUE(bench.all_online());
}

}  // namespace
}  // namespace clusterd::policy
