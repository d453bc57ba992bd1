// When a node restores its own access to shared storage.
#include "clusterd/programs/worker/votes/unfencing.hpp"
#include "tests/hand_built_types.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <utility>

namespace clusterd {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

class UnfencingTest : public testing::Test {
protected:
    UnfencingTest() {
        status.role = Role::joined;
        status.permit_remaining_ms = 1000;
        spec.groups.emplace_back();
        for (char const* name : {"one", "two"}) {
            ResourceSpec& disk = spec.groups[0].resources.emplace_back();
            disk.name = name;
            set_type(disk, "disk");
            disk.attributes["protection"] = "fence";
        }
        for (NodeIndex const node : {NodeIndex::a, NodeIndex::b}) {
            FenceSpec& fence = spec.fences.emplace_back();
            fence.node = node;
            fence.device.name = node == NodeIndex::a ? "own" : "peer";
            fence.device.attributes["cuts"] = "storage";
        }
        unfencing.configure(spec);
    }
    void found(std::string const& name, ResourceState state) { EXPECT_FALSE(unfencing.take({name, 1, state, {}})); }
    void device_ends(ResourceState state) { EXPECT_TRUE(unfencing.take({"own", last_action, state, "no route"})); }
    bool start(std::string const& name) { return unfencing.holds_back({ActionKind::start, name, 2, {}}); }
    std::vector<std::string> happened() { return std::exchange(log, {}); }
    void become_idle() {
        found("one", ResourceState::offline);
        found("two", ResourceState::offline);
        EXPECT_THAT(happened(), ElementsAre("own"));
        device_ends(ResourceState::offline);
    }

    void peer_reports(ResourceState state) { EXPECT_TRUE(unfencing.take({"peer", last_action, state, {}})); }
    void peer_has(ResourceState state) {
        status.groups.assign(1, {});
        status.groups[0].owner = NodeIndex::b;
        ResourceStatus& disk = status.groups[0].resources.emplace_back();
        disk.name = "two";
        disk.report.state = state;
    }
    void run_without_devices() {
        Spec without = spec;
        without.fences.clear();
        unfencing.configure(without);
        found("one", ResourceState::offline);
        found("two", ResourceState::offline);
        EXPECT_FALSE(start("one"));
        found("one", ResourceState::online);
    }

    Spec spec;
    Status status;
    std::vector<std::string> log;
    std::uint64_t last_action = 0;
    Unfencing unfencing{NodeIndex::a,
                        {[this](effect::ResourceAction const& action) {
                             log.push_back((action.kind == ActionKind::probe ? "status " : "") + action.resource);
                             last_action = action.action;
                         },
                         [this](event::ResourceChanged const& result) { log.push_back("refused " + result.resource); },
                         [](Severity, Reason const&) {}, [this] { return status; }, [] {}}};
};

TEST_F(UnfencingTest, TheFirstStartWaitsForIt) {
    become_idle();
    EXPECT_TRUE(start("one"));
    EXPECT_THAT(happened(), ElementsAre("own"));
    device_ends(ResourceState::offline);
    EXPECT_THAT(happened(), ElementsAre("one"));
    EXPECT_FALSE(start("two"));
    EXPECT_FALSE(start("an-address"));
}

TEST_F(UnfencingTest, NeverHappensWhileSomethingMayBeLeftFromBefore) {
    found("one", ResourceState::offline);
    for (ResourceState const state : {ResourceState::unknown, ResourceState::online, ResourceState::failed}) {
        found("two", state);
        unfencing.routine_check();
        if (state != ResourceState::unknown) device_ends(ResourceState::offline);
        EXPECT_THAT(happened(), testing::Each("status own"));
    }
    found("two", ResourceState::offline);
    EXPECT_THAT(happened(), ElementsAre("own"));
}

TEST_F(UnfencingTest, AFailureFailsTheStartAndIsReportedUntilItWorks) {
    become_idle();
    start("one");
    device_ends(ResourceState::failed);
    EXPECT_THAT(happened(), ElementsAre("own", "refused one"));
    EXPECT_THAT(unfencing.problem(), testing::HasSubstr("no route"));
    unfencing.routine_check();
    device_ends(ResourceState::offline);
    EXPECT_EQ(unfencing.problem(), "");
}

TEST_F(UnfencingTest, AnEmergencyStopDropsTheWaitingStarts) {
    become_idle();
    start("one");
    unfencing.emergency_stop();
    device_ends(ResourceState::offline);
    unfencing.routine_check();
    EXPECT_THAT(happened(), ElementsAre("own"));
    become_idle();
    EXPECT_THAT(happened(), IsEmpty());
}

TEST_F(UnfencingTest, TheStandbyWaitsUntilTheOwnerIsRegistered) {
    peer_has(ResourceState::online);
    found("one", ResourceState::offline);
    found("two", ResourceState::offline);
    peer_reports(ResourceState::offline);
    start("one");
    peer_reports(ResourceState::offline);
    EXPECT_THAT(happened(), ElementsAre("status peer", "status peer", "refused one"));
    EXPECT_THAT(unfencing.problem(), testing::HasSubstr("lock out the other node"));
    unfencing.retry();
    peer_reports(ResourceState::online);
    EXPECT_THAT(happened(), ElementsAre("status peer", "own"));
}

TEST_F(UnfencingTest, ANodeThatIsAloneDoesNotWaitForThePeer) {
    peer_has(ResourceState::online);
    found("one", ResourceState::offline);
    found("two", ResourceState::offline);
    status.role = Role::alone;
    unfencing.retry();
    EXPECT_THAT(happened(), ElementsAre("status peer", "own"));
}

TEST_F(UnfencingTest, AStartIsNotRefusedIfThePeerStoppedDuringTheCheck) {
    peer_has(ResourceState::online);
    found("one", ResourceState::offline);
    found("two", ResourceState::offline);
    status.groups.clear();
    start("one");
    peer_reports(ResourceState::offline);
    EXPECT_THAT(happened(), ElementsAre("status peer", "own"));
}

TEST_F(UnfencingTest, TwoNodesThatBothStartDoNotWaitForEachOther) {
    become_idle();
    peer_has(ResourceState::online_pending);
    start("one");
    EXPECT_THAT(happened(), ElementsAre("own"));
}

TEST_F(UnfencingTest, TheOwnerRegistersOnceWithNewDevicesIfItHasAPermit) {
    run_without_devices();
    status.permit_remaining_ms = 0;
    unfencing.configure(spec);
    EXPECT_THAT(happened(), IsEmpty());
    status.permit_remaining_ms = 1000;
    unfencing.retry();
    device_ends(ResourceState::offline);
    unfencing.routine_check();
    EXPECT_THAT(happened(), ElementsAre("own"));
}

TEST_F(UnfencingTest, AnOwnerThatLostItsPermitDoesNotRegisterWithNewDevices) {
    run_without_devices();
    unfencing.emergency_stop();
    found("two", ResourceState::offline);
    found("one", ResourceState::online);
    unfencing.configure(spec);
    start("two");
    device_ends(ResourceState::offline);
    EXPECT_THAT(happened(), ElementsAre("status own", "refused two"));
}

TEST_F(UnfencingTest, AGroupThatWaitsForNoFenceStartsAlthoughItFails) {
    for (ResourceSpec& disk : spec.groups[0].resources) disk.attributes["protection"] = "permit";
    unfencing.configure(spec);
    become_idle();
    EXPECT_FALSE(start("one"));
    device_ends(ResourceState::failed);
    EXPECT_FALSE(start("two"));
    EXPECT_THAT(happened(), testing::Each("own"));
    EXPECT_THAT(unfencing.problem(), testing::HasSubstr("no route"));
}

}  // namespace
}  // namespace clusterd
