// What a trial means beside earlier trials and real starts, and when a group counts as having run.
#include "clusterd/features/standby/duty/trials/trial_verdicts.hpp"

#include "clusterd/features/standby/duty/trials/run_records.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace clusterd {
namespace {

using ::testing::HasSubstr;

class TrialVerdicts : public ::testing::Test {
protected:
    TrialVerdict after(TrialAttempt attempt, bool has_just_run = false, std::vector<LookedUpName> names = {}) {
        attempt.status.resource = "app";
        return judge_trial({.attempts = {attempt}, .names = std::move(names)}, {"beta", has_just_run}, record_).at(0);
    }

    TrialAttempt const passed_{{.outcome = trial_outcome::passed}, TrialReach::passed};
    TrialAttempt const inconclusive_{{.outcome = trial_outcome::inconclusive}};
    TrialAttempt const failed_{{.outcome = trial_outcome::failed}};
    GroupRecord record_;
};

TEST_F(TrialVerdicts, AnInconclusiveTrialIsAFindingOnlyAfterABetterOne) {
    EXPECT_EQ(after(inconclusive_).finding, "");
    after(passed_);
    EXPECT_THAT(after(inconclusive_).finding, HasSubstr("used to pass"));
    EXPECT_THAT(after(inconclusive_).finding, HasSubstr("used to pass"));
    EXPECT_EQ(after(passed_).finding, "");
}

TEST_F(TrialVerdicts, ANewBackEndIsNoFaultButAnUnexplainedErrorIs) {
    TrialAttempt started{{.outcome = trial_outcome::started}, TrialReach::started};
    after(passed_);
    EXPECT_NE(after(started).finding, "");
    started.is_explained = true;
    EXPECT_EQ(after(started).finding, "");
}

TEST_F(TrialVerdicts, ALostNameIsNamedAndCancelsAMove) {
    after(passed_, false, {{"db.test", false, true}});
    TrialVerdict const verdict = after(inconclusive_, false, {{"db.test"}});
    EXPECT_THAT(verdict.finding, HasSubstr("db.test no longer resolves"));
    EXPECT_TRUE(verdict.is_definite);
}

TEST_F(TrialVerdicts, ARealStartShowsThatTheSandboxIsToBlame) {
    EXPECT_FALSE(after(failed_).is_definite);
    EXPECT_NE(after(failed_).finding, "");
    EXPECT_EQ(after(failed_, true).finding, "");
    EXPECT_EQ(after(failed_).status.outcome, trial_outcome::inconclusive);
    TrialAttempt rejected = failed_;
    rejected.is_rejected = true;
    EXPECT_TRUE(after(rejected).is_definite);
}

TEST_F(TrialVerdicts, ARealStartDoesNotExcuseATrialThatPassedBeforeIt) {
    after(passed_);
    EXPECT_TRUE(after(failed_, true).is_definite);
}

TEST(RunRecords, AGroupHasRunOnlyAfterItsChecksHavePassed) {
    Spec spec;
    spec.groups.emplace_back().name = "web";
    ResourceSpec& app = spec.groups[0].resources.emplace_back();
    app.name = "app";
    app.type = "service";
    app.health.resize(1);
    Decision decision;
    decision.groups["web"].owner = NodeIndex::a;
    RunRecords records({});
    records.note_start("app");
    records.see(10, event::ResourceChanged{"app", 1, ResourceState::online, ""});
    EXPECT_FALSE(records.review(11, spec, decision, NodeIndex::a));
    records.see(20, event::HealthResult{"app", 0, Health::ok, {}, ""});
    EXPECT_TRUE(records.review(21, spec, decision, NodeIndex::a));
    records.see(30, event::ResourceChanged{"app", 2, ResourceState::offline, ""});
    EXPECT_TRUE(records.review(31, spec, decision, NodeIndex::a));
    GroupRecord const record = RunRecords(records.document()).of("web");
    EXPECT_EQ(std::tuple(record.started_ms, record.ran_ms, record.is_running), std::tuple(20, 31, false));
}

}  // namespace
}  // namespace clusterd
