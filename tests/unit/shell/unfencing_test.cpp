// When a node restores its own access to shared storage.
#include "clusterd/shell/unfencing.hpp"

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
        Spec spec;
        spec.groups.emplace_back();
        for (char const* name : {"one", "two"}) {
            ResourceSpec& disk = spec.groups[0].resources.emplace_back();
            disk.name = name;
            disk.type = "disk";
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

    std::vector<std::string> log;
    std::uint64_t last_action = 0;
    Unfencing unfencing{NodeIndex::a,
                        {[this](effect::ResourceAction const& action) {
                             log.push_back(action.resource);
                             last_action = action.action;
                         },
                         [this](event::ResourceChanged const& result) { log.push_back("refused " + result.resource); },
                         [](Severity, std::string const&) {}}};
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
        EXPECT_THAT(happened(), IsEmpty());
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

}  // namespace
}  // namespace clusterd
