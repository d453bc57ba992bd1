// The step machine of updates, restarts and drills.
#include "clusterd/core/model/cause.hpp"
#include "model_pair.hpp"

#include <algorithm>

namespace clusterd::ops {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

class Operations : public ::testing::Test, public ModelPair {
protected:
    CopyStatus& replicate() {
        ReplicationStatus& app = status.replicated["app"];
        app.group = "web";
        for (CopyStatus& copy : app.copies) copy.current = copy.state.streaming = true;
        app.copies[0].state.role = CopyRole::primary;
        app.copies[1].state.role = CopyRole::replica;
        return app.copies[0];
    }
    void run_until(std::string const& act) {
        for (int ticks = 0; ticks < 200 && std::ranges::count(acts, act) == 0; ++ticks) run(1);
        ASSERT_THAT(acts, ::testing::Contains(act));
    }
    void expect_end(State state, std::string const& last_act) {
        run();
        EXPECT_EQ(record().state, state) << record().message;
        EXPECT_EQ(acts.back(), last_act);
    }
};

TEST_F(Operations, AnUpdateTakesTheStandbyFirstAndMovesBack) {
    ASSERT_EQ(begin("update"), "");
    run();
    EXPECT_THAT(acts, ElementsAre("fetch beta", "drain beta", "install beta", "reboot beta", "trials/run beta", "resume beta",
                                  "fetch alpha", "drain alpha", "install alpha", "reboot alpha", "trials/run alpha", "resume alpha",
                                  "move alpha"));
    EXPECT_EQ(record().message, "beta and alpha were updated");
}

TEST_F(Operations, NodesThatAreUpToDateAreLeftAlone) {
    results["fetch alpha"] = results["fetch beta"] = {State::done, "nothing"};
    begin("update");
    expect_end(State::done, "fetch alpha");
    EXPECT_EQ(acts.size(), 2U);
}

TEST_F(Operations, AnUpdateIsRefusedUnlessEachNodeCanBeSpared) {
    replicate().current = false;
    EXPECT_THAT(begin("update"), HasSubstr("not current"));
    status.replicated["app"].spec.mode = ReplicationMode::strict;
    EXPECT_THAT(begin("update"), HasSubstr("strict"));
    status.quorum.state = QuorumState::failed;
    EXPECT_THAT(begin("update"), HasSubstr("third vote"));
    machines[1].off_for = 1;
    EXPECT_THAT(begin("update"), HasSubstr("beta is not up"));
}

TEST_F(Operations, AFailedInstallationStopsAndCanBeResumed) {
    results["install beta"] = {State::failed, "dpkg failed"};
    begin("update");
    expect_end(State::stopped, "install beta");
    EXPECT_THAT(record().next, HasSubstr("beta stays paused"));
    results = {{"fetch beta", {State::done, "nothing"}}};
    resume_update(record(), view(0));
    expect_end(State::done, "move alpha");
    EXPECT_EQ(std::ranges::count(acts, "reboot beta"), 1);
}

TEST_F(Operations, AFailedTrialKeepsTheGroupsAwayUntilTheOtherNodeIsLost) {
    results["trials/run beta"].message = R"({"postponed":false,"groups":[{"group":"web","trials":[
        {"resource":"app","outcome":"failed","message":"","node":"","at":""}]}]})";
    begin("update");
    expect_end(State::stopped, "trials/run beta");
    cut_power(0, 1000);
    expect_end(State::stopped, "resume beta");
}

TEST_F(Operations, ANodeThatStaysAwayStopsTheUpdateAndCannotReviveIt) {
    reboot_ticks = 500;
    begin("update");
    expect_end(State::stopped, "reboot beta");
    request_abort(record(), view(0));
    run(500);
    expect_end(State::aborted, "resume beta");
    EXPECT_EQ(machines[1].record.state, State::aborted);
}

TEST_F(Operations, GroupsThatFailOnTheUpdatedNodeGoBack) {
    begin("update");
    run_until("drain alpha");
    web().resources[0].report.health = Health::failed;
    expect_end(State::stopped, "resume alpha");
    EXPECT_EQ(owner(), 0U);
}

TEST_F(Operations, AnUpdateWaitsForFinishingConnectionsBeyondItsLimit) {
    begin("update");
    run_until("drain alpha");
    web().finishing = FinishingStatus{NodeIndex::a, 1, 1000};
    expect_end(State::running, "drain alpha");
    web().finishing.reset();
    expect_end(State::done, "move alpha");
}

TEST_F(Operations, AThirdVoteThatFailsDuringTheInstallationPreventsTheReboot) {
    begin("update");
    run_until("install beta");
    status.quorum.state = QuorumState::failed;
    expect_end(State::stopped, "install beta");
}

void update_with_power_cut(int moment, std::size_t victim, int length) {
    SCOPED_TRACE(::testing::Message() << "node " << victim << " is off from " << moment << " for " << length);
    ModelPair pair;
    pair.begin("update");
    pair.run(moment);
    pair.cut_power(victim, length);
    pair.run(9);
    EXPECT_EQ(pair.machines[pair.owner()].off_for, 0) << "the survivor has not taken over";
    pair.run(length + 2);
    if (pair.record().state == State::stopped) resume_update(pair.record(), pair.view(0));
    pair.run(70);
    for (auto const& machine : pair.machines) EXPECT_EQ(machine.record.state, State::done) << machine.record.message;
    EXPECT_FALSE(pair.status.nodes[0].paused || pair.status.nodes[1].paused);
}

TEST(UpdateFaults, APowerCutAtAnyMomentLeavesAServingNodeAndAWayToFinish) {
    for (int moment = 0; moment < 50; ++moment)
        for (std::size_t const victim : {0U, 1U})
            for (int const length : {10, 80}) update_with_power_cut(moment, victim, length);
}

TEST(UpdateFaults, ANewWorkerAtAnyMomentRepeatsNoInstallationOrReboot) {
    for (int moment = 0; moment < 50; ++moment) {
        ModelPair pair;
        pair.begin("update");
        pair.run(moment);
        for (std::size_t const node : {0U, 1U}) pair.reload(node);
        pair.run(70);
        EXPECT_EQ(pair.record().state, State::done) << moment;
        for (char const* const act : {"install alpha", "install beta", "reboot alpha", "reboot beta"})
            EXPECT_EQ(std::ranges::count(pair.acts, act), 1) << act << " at " << moment;
    }
}

TEST_F(Operations, ThePeerStartsWhatALostNodesRestartHasStopped) {
    begin("restart", {.target = "web"});
    run_until("offline");
    cut_power(0, 100);
    run(2);
    EXPECT_TRUE(web().wanted_online);
    run();
    EXPECT_THAT(acts, ElementsAre("offline", "online"));
}

TEST_F(Operations, AFailedStopIsFollowedByAStartButARefusedOneIsNot) {
    results["offline"] = {State::failed};
    begin("restart", {.target = "web"});
    expect_end(State::failed, "online");
    results["offline"] = {State::refused};
    begin("restart", {.target = "web"});
    expect_end(State::refused, "offline");
}

TEST_F(Operations, ADrillMovesBackOnlyToACurrentReplica) {
    CopyStatus& on_alpha = replicate();
    begin("drill", {.target = "web"});
    run_until("move beta");
    on_alpha.current = false;
    run(50);
    EXPECT_THAT(record().waiting, HasSubstr("the copy of app on alpha is not current"));
    on_alpha.current = true;
    expect_end(State::done, "move alpha");
}

TEST_F(Operations, ARollingRestartSwitchesOverOnce) {
    EXPECT_THAT(begin("restart", {.target = "app", .rolling = true}), HasSubstr("replicated database"));
    replicate();
    begin("restart", {.target = "app", .rolling = true});
    run();
    EXPECT_THAT(acts, ElementsAre("servers/reload alpha", "servers/reload beta", "servers/restart beta", "move beta",
                                  "servers/restart alpha"));
}

TEST_F(Operations, ALoweredLimitRestartsThePrimaryFirstAndMustTakeEffect) {
    replicate().state.attributes = {{"restart-first", "primary"}, {"restart-pending", "max_connections"}};
    begin("restart", {.target = "app", .rolling = true});
    run();
    EXPECT_THAT(acts, ElementsAre("servers/reload alpha", "servers/reload beta", "offline", "online", "servers/restart beta"));
    EXPECT_THAT(record().message, HasSubstr("still needs a restart for max_connections"));
}

TEST(OperationOrder, BadMembersAreRefused) {
    EXPECT_TRUE(read_order(R"({"packages":["libstdc++6:amd64"]})"));
    for (char const* const text : {R"({"packages":["nginx-"]})", R"({"packages":["-o"]})", R"({"reboot":"yes"})",
                                   R"({"wait_ms":-1})", R"({"comand":"true"})", R"({"reason":"a\nb"})"})
        EXPECT_FALSE(read_order(text)) << text;
}

}  // namespace
}  // namespace clusterd::ops
