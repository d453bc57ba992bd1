// Every state of the unit's driver with every kind of event, without systemd.
#include "resources/commands/unit_watch.hpp"

#include <gtest/gtest.h>

#include <array>

namespace clusterd {
namespace {

using StopJob = UnitEvidence::StopJob;

constexpr UnitPolicy newest_policy{.holds = true, .obeys = true, .keeps_restart = true, .is_checked = true};

struct UnitSight final : UnitEvidence {
    // The unit has started at 1, unless that is changed.
    UnitSight(std::string active, std::string job, StopJob stop = StopJob::none) : stop_by(stop) {
        state.active = std::move(active);
        state.job = !job.empty();
        state.job_type = std::move(job);
        state.result = "success";
        state.started = state.ordered = 1;
    }
    template <class Change>
    UnitSight with(Change change) const {
        UnitSight changed = *this;
        change(changed);
        return changed;
    }

    StopJob stop_job() override { return stop_by; }
    bool machine_is_stopping() override { return shuts_down; }
    bool was_disabled_by_hand() override { return is_disabled; }
    bool has_exited_cleanly() override { return state.result == "success"; }
    std::string describe_end(bool /*is_clean*/) override { return "it has ended"; }
    void see_run(bool is_held) override {
        if (is_held) complaint.clear();
    }
    bool change_may_explain() override { return follows_change; }
    void explain_by_change(std::string const& how) override {
        if (follows_change) complaint = how;
    }
    Breakage breakage() override { return {complaint}; }

    UnitState state;
    StopJob stop_by;
    bool shuts_down = false, is_disabled = false, follows_change = false;
    std::string complaint;
};

UnitSight const unit_runs("active", "");
UnitSight const unit_has_crashed = UnitSight("failed", "").with([](UnitSight& sight) { sight.state.result = "signal"; });
UnitSight const systemd_restarts = UnitSight("activating", "").with([](UnitSight& sight) {
    sight.state.result = "signal";
    sight.state.restarts = true;
    sight.state.own_restarts = 1;
});

UnitWatch watch_in(UnitPhase phase) {
    UnitWatch watch;
    if (phase == UnitPhase::offline) watch.found_offline();
    if (phase == UnitPhase::running) watch.found_running(unit_runs.state, "");
    if (phase == UnitPhase::held || phase == UnitPhase::disabled) watch.found_held(phase);
    if (phase == UnitPhase::restarting) watch.found_between_runs(UnitSight("activating", "start").state, newest_policy, {});
    if (phase >= UnitPhase::broken) watch.found_between_runs(unit_has_crashed.state, newest_policy, {"bad setting", phase});
    EXPECT_EQ(watch.phase(), phase);
    return watch;
}

// The verdict, and then each report.
std::string outcome_of(UnitWatch& watch, UnitSight sight, UnitPolicy policy = newest_policy) {
    constexpr std::array verdicts{"ignored", "runs", "between", "restarting", "held", "fix", "failure"};
    constexpr std::array reports{"none", "stopped", "restarting", "disabled", "crashed", "broken", "", "", "exited", "", "broken"};
    WatchStep const step = watch.follow(sight.state, policy, sight);
    std::string text = verdicts.at(static_cast<std::size_t>(step.verdict));
    for (UnitReport const& each : step.reports) text += std::string(" ") + reports.at(static_cast<std::size_t>(each.intervention));
    return text;
}

struct UnitRow {
    char const* event;
    UnitSight sight;
    std::array<char const*, 4> outcomes;  // When it was running, restarting, held and broken.
};

std::vector<UnitRow> unit_table() {
    UnitSight const stopped("inactive", "", StopJob::by_hand);
    return {
        {"it runs", unit_runs, {"runs", "runs none", "runs none", "fix"}},
        {"it reloads", {"reloading", "reload"}, {"runs", "runs none", "runs none", "fix"}},
        {"a stop during a reload",
         {"reloading", "stop", StopJob::by_hand},
         {"held stopped", "held stopped", "held", "held stopped"}},
        {"a stop has ended", stopped, {"held stopped", "held stopped", "held", "held stopped"}},
        {"disable --now",
         stopped.with([](UnitSight& sight) { sight.is_disabled = true; }),
         {"held disabled", "held disabled", "held disabled", "held disabled"}},
        {"our own stop of a unit that it is part of",
         {"deactivating", "stop", StopJob::passed_on},
         {"runs", "restarting", "held", "fix"}},
        {"that stop has ended", {"inactive", "", StopJob::passed_on}, {"failure", "failure none", "held", "fix"}},
        {"a stop just before a shutdown",
         UnitSight("inactive", "", StopJob::passed_on).with([](UnitSight& sight) { sight.shuts_down = true; }),
         {"held stopped", "held stopped", "held", "held stopped"}},
        {"a restart begins, perhaps during a check", {"active", "restart"}, {"restarting restarting", "restarting", "held", "fix"}},
        {"it starts", {"activating", "start"}, {"restarting restarting", "restarting", "held", "fix"}},
        {"a whole restart between two looks",
         unit_runs.with([](UnitSight& sight) { sight.state.started = 2; }),
         {"runs restarting none", "runs none", "runs none", "fix"}},
        {"a crash", unit_has_crashed, {"failure", "failure none", "held", "fix"}},
        {"Restart= after a crash",
         systemd_restarts,
         {"restarting crashed restarting", "restarting crashed restarting", "held", "fix"}},
        {"Restart= after a clean exit",
         systemd_restarts.with([](UnitSight& sight) { sight.state.result = "success"; }),
         {"restarting exited restarting", "restarting exited restarting", "held", "fix"}},
        {"a restart fails after a change",
         unit_has_crashed.with([](UnitSight& sight) { sight.follows_change = true; }),
         {"fix restarting broken", "fix broken", "held", "fix"}},
    };
}

TEST(UnitWatch, EveryPhaseWithEveryEvent) {
    using enum UnitPhase;
    for (UnitRow const& row : unit_table()) {
        SCOPED_TRACE(row.event);
        for (UnitPhase const phase : {unwatched, offline}) {
            UnitWatch watch = watch_in(phase);
            EXPECT_EQ(outcome_of(watch, row.sight), "ignored");
            EXPECT_EQ(watch.phase(), phase);
        }
        std::size_t column = 0;
        for (UnitPhase const phase : {running, restarting, held, broken}) {
            UnitWatch watch = watch_in(phase);
            UnitSight sight = row.sight;
            if (phase == broken) sight.complaint = "bad setting";  // FailedChange drops it only when a run has lasted.
            EXPECT_EQ(outcome_of(watch, sight), row.outcomes.at(column)) << "column " << column;
            ++column;
        }
    }
}

TEST(UnitWatch, TheTwoRarerPhasesEndAsTheirSiblingsDo) {
    for (UnitPhase const phase : {UnitPhase::disabled, UnitPhase::broken_after_upgrade, UnitPhase::broken}) {
        UnitWatch watch = watch_in(phase);
        EXPECT_EQ(outcome_of(watch, unit_runs), "runs none");
    }
    UnitWatch watch = watch_in(UnitPhase::disabled);
    EXPECT_EQ(outcome_of(watch, {"inactive", ""}), "held stopped");
}

TEST(UnitWatch, TheMarkerFollowsAHold) {
    UnitWatch watch = watch_in(UnitPhase::running);
    UnitSight stopped("inactive", "", StopJob::by_hand), runs = unit_runs;
    EXPECT_EQ(watch.follow(stopped.state, newest_policy, stopped).marks_hold, true);
    EXPECT_EQ(watch.follow(stopped.state, newest_policy, stopped).marks_hold, std::nullopt);
    EXPECT_EQ(watch.follow(runs.state, newest_policy, runs).marks_hold, false);
}

// Once the other unit has stopped too, systemd no longer shows where the job came from.
TEST(UnitWatch, OurOwnStopOfAPartNeverBecomesAHoldInThatWatch) {
    UnitWatch watch = watch_in(UnitPhase::running);
    EXPECT_EQ(outcome_of(watch, {"deactivating", "stop", StopJob::passed_on}), "runs");
    EXPECT_EQ(outcome_of(watch, {"inactive", "", StopJob::by_hand}), "failure");
    watch.found_running(unit_runs.state, "");
    EXPECT_EQ(outcome_of(watch, {"inactive", "", StopJob::by_hand}), "held stopped");
}

TEST(UnitWatch, WithoutUnitRulesAStopIsAFailureAndARestartDoesNotExcuseOne) {
    UnitWatch watch = watch_in(UnitPhase::running);
    EXPECT_EQ(outcome_of(watch, {"inactive", "", StopJob::by_hand}, {}), "failure");
    watch = watch_in(UnitPhase::restarting);
    EXPECT_EQ(outcome_of(watch, unit_has_crashed, {}), "failure");
}

TEST(UnitWatch, AWorkerWithoutChecksRestsBetweenCleanRuns) {
    UnitPolicy unchecked = newest_policy;
    unchecked.is_checked = false;
    UnitWatch watch = watch_in(UnitPhase::running);
    EXPECT_EQ(outcome_of(watch, systemd_restarts.with([](UnitSight& sight) { sight.state.result = "success"; }), unchecked),
              "between");
    watch = watch_in(UnitPhase::running);
    EXPECT_EQ(outcome_of(watch, systemd_restarts, unchecked), "restarting crashed restarting");
}

TEST(UnitWatch, EachOrderEndsTheWatchFromEveryPhase) {
    for (auto const order : {&UnitWatch::probe_begins, &UnitWatch::start_begins, &UnitWatch::stop_begins})
        for (int phase = 0; phase <= static_cast<int>(UnitPhase::broken_after_upgrade); ++phase) {
            UnitWatch watch = watch_in(static_cast<UnitPhase>(phase));
            unsigned const before = watch.number();
            (watch.*order)();
            EXPECT_NE(watch.number(), before);
            EXPECT_EQ(outcome_of(watch, {"inactive", "", StopJob::by_hand}), "ignored");
        }
}

TEST(UnitWatch, TheReasonForTheNextStopLastsUntilAStopHasEnded) {
    UnitWatch watch = watch_in(UnitPhase::running);
    watch.has_failed(false);
    EXPECT_EQ(watch.phase(), UnitPhase::unwatched);
    watch.probe_begins();
    watch.stop_begins();
    EXPECT_EQ(watch.next_stop(), NextStop::after_failure);
    watch.stop_has_ended();
    EXPECT_EQ(watch.next_stop(), NextStop::planned);
    watch.has_strayed();
    watch.stop_begins();
    EXPECT_EQ(watch.next_stop(), NextStop::of_stray);
    watch.start_begins();
    EXPECT_EQ(watch.next_stop(), NextStop::planned);
    watch.has_failed(true);
    EXPECT_EQ(watch.phase(), UnitPhase::offline);
}

}  // namespace
}  // namespace clusterd
