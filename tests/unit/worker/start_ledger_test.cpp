// Which failures count as failed starts, and which commands may get their files from another resource.
#include "clusterd/features/standby/duty/starts/start_ledger.hpp"

#include "clusterd/adapters/hosts/resource_context.hpp"

#include <gtest/gtest.h>

namespace clusterd::start_ledger_test {
namespace {

class FailedStartLedger : public ::testing::Test {
protected:
    FailedStartLedger() {
        spec.groups.emplace_back().resources.emplace_back().name = "web";
        web().type = "process";
    }
    ResourceSpec& web() { return spec.groups[0].resources[0]; }
    void start(ResourceState result) {
        ledger.before(now, spec, effect::ResourceAction{ActionKind::start, "web", 1, {}});
        ledger.see(now, event::ResourceChanged{"web", 1, result, ""});
    }
    void crash() {
        ledger.see(now, event::ResourceChanged{"web", 0, ResourceState::failed, "exited"});
        count_failure();
    }
    void check(Health result) { ledger.see(now, event::HealthResult{"web", 0, result, {}, "500"}); }
    void count_failure() { ledger.before(now, spec, effect::RecordEvent{Severity::warning, "", "web", "", EventKind::restarted}); }
    void stop() { ledger.before(now, spec, effect::ResourceAction{ActionKind::stop, "web", 2, {}}); }
    bool remembers() const { return !ledger.failed().starts.empty(); }

    Spec spec;
    Instant now{1};
    StartLedger ledger{FailedStarts{}};
};

TEST_F(FailedStartLedger, OnlyAnEarlyCrashIsAFailedStart) {
    start(ResourceState::online);
    crash();
    EXPECT_TRUE(remembers());
    start(ResourceState::online);
    now = now + std::chrono::minutes(1);
    crash();
    EXPECT_FALSE(remembers());
}

TEST_F(FailedStartLedger, ACheckThatNeverPassedMustPass) {
    web().health.emplace_back();
    start(ResourceState::online);
    check(Health::failed);
    count_failure();
    start(ResourceState::online);
    stop();
    EXPECT_TRUE(remembers());
    start(ResourceState::online);
    check(Health::ok);
    stop();
    EXPECT_FALSE(remembers());
}

TEST_F(FailedStartLedger, AStartIsUnprovenUntilItsCheckPassesEvenAfterItHasFailed) {
    web().health.emplace_back();
    start(ResourceState::online);
    check(Health::failed);
    count_failure();
    EXPECT_TRUE(ledger.is_unproven("web"));
    start(ResourceState::online);
    check(Health::degraded);
    ledger.review(now, spec);
    EXPECT_FALSE(ledger.is_unproven("web"));
}

TEST_F(FailedStartLedger, ARepairWithoutAnotherStartCounts) {
    web().health.emplace_back();
    start(ResourceState::online);
    check(Health::failed);
    count_failure();
    check(Health::ok);
    stop();
    EXPECT_FALSE(remembers());
}

TEST_F(FailedStartLedger, AnOrderedFailureAndAnEmergencyStopDoNotCount) {
    start(ResourceState::online);
    count_failure();
    EXPECT_FALSE(remembers());
    start(ResourceState::online);
    ledger.before(now, spec, effect::EmergencyStop{});
    crash();
    EXPECT_FALSE(remembers());
}

TEST_F(FailedStartLedger, AnotherCommandIsAnotherResource) {
    start(ResourceState::failed);
    count_failure();
    web().attributes["trial"] = "yes";
    ledger.configure(spec, NodeIndex::a);
    EXPECT_TRUE(remembers());
    web().attributes["command"] = "/bin/true";
    ledger.configure(spec, NodeIndex::a);
    EXPECT_FALSE(remembers());
}

TEST(ProvidedFiles, ComeFromAnyDependencyButAnAddress) {
    Spec spec;
    auto& resources = spec.groups.emplace_back().resources;
    resources.resize(2);
    resources[0].name = "web";
    resources[0].type = "process";
    resources[0].depends = {Dependency::Kind::name, "base", {}};
    resources[1].name = "base";
    EXPECT_TRUE(commands_with_provided_files(spec).contains("web"));
    resources[1].traits.floating_address = true;
    EXPECT_FALSE(commands_with_provided_files(spec).contains("web"));
}

}  // namespace
}  // namespace clusterd::start_ledger_test
