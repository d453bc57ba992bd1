// What check-standby concludes from both nodes' reports and from the decision, and what the worker allows for stray mounts.
#include "clusterd/programs/worker/standby/takeover_rules.hpp"
#include "clusterd/programs/worker/standby/managed_mounts.hpp"
#include "tests/hand_built_types.hpp"
#include "tests/unit/link/test_loop.hpp"
#include "tests/unit/quorum/support.hpp"

#include <gmock/gmock.h>

#include <thread>

namespace clusterd {
namespace {

using testing::HasSubstr;

// Alpha owns the group, and beta stands by.
class PairWithADatabase : public testing::Test {
protected:
    PairWithADatabase() {
        config.spec.nodes = {NodeSpec{"alpha", {}}, NodeSpec{"beta", {}}};
        config.spec.quorum_disk = "/dev/quorum";
        group().name = "db";
        group().resources.resize(2);
        filesystem().name = "data";
        set_type(filesystem(), "filesystem");
        filesystem().attributes = {{"device", "/dev/sdb1"}, {"mount", "/srv/my-db/"}};
        group().resources[1].name = "server";
        group().resources[1].type = "service";
        decision.id = {1, 1};
        decision.stores = {1, 2, 3};
        both.own->node = "alpha";
        both.peer->node = "beta";
    }
    GroupSpec& group() { return config.spec.groups.empty() ? config.spec.groups.emplace_back() : config.spec.groups[0]; }
    ResourceSpec& filesystem() { return group().resources[0]; }

    std::string lacks_of_beta() const {
        Readinesses judged = both;
        add_differences(judged, config.spec, decision);
        add_placement_limits(judged, config.spec, decision, now_ms);
        EXPECT_THAT(judged.own->lacks, testing::IsEmpty());
        std::string all;
        for (auto const& item : judged.peer->lacks) all += item.message + "\n";
        return all;
    }

    static constexpr std::int64_t now_ms = 1'800'000'000'000;
    Config config;
    Decision decision;
    GroupDecision& state = decision.groups["db"];
    Readinesses both{Readiness{}, Readiness{}};
};

TEST_F(PairWithADatabase, ReplicaThatIsNotCurrentIsNotBlamedOnDrbd) {
    group().resources[1].traits.replicated = true;
    CopyRecord& record = decision.copies["server"];
    record.ids = {7, 8};
    EXPECT_EQ(lacks_of_beta(), "");
    record.ids = {7, 0};
    EXPECT_THAT(lacks_of_beta(), HasSubstr("the copy of server on this node is not current"));
    record.kept = NodeIndex::b;
    EXPECT_THAT(lacks_of_beta(), HasSubstr("the copy of server on this node is preserved"));
}

TEST_F(PairWithADatabase, DifferentUidIsReportedOnceForTheStandby) {
    both.own->settings =
        both.peer->settings = {{"data", {Setting::user, "mysql", "107"}}, {"server", {Setting::user, "mysql", "107"}}};
    EXPECT_EQ(lacks_of_beta(), "");
    for (auto& entry : both.peer->settings) entry.setting.value = "112";
    EXPECT_EQ(lacks_of_beta(),
              "user mysql has uid 112 on beta, but 107 on alpha, so files that move with the group would "
              "change their owner\n");
    set_type(filesystem(), "dummy");
    EXPECT_EQ(lacks_of_beta(), "") << "no files move";
    add_differences(both, config.spec, decision);
    EXPECT_EQ(both.peer->remarks.at(0).next, "") << "an account is not renumbered without need";
}

TEST_F(PairWithADatabase, MissingAccountAndDifferentDiskAreLacks) {
    both.own->settings = {{"data", {Setting::group, "staff", "50"}}, {"data", {Setting::filesystem, "/dev/sdb1", "aa"}}};
    EXPECT_EQ(lacks_of_beta(), "") << "an older peer reports no settings";
    EXPECT_THAT(InspectionRequests(config.spec, group(), both.own).of(filesystem(), false).groups, testing::ElementsAre("staff"));
    both.peer->settings = {{"data", {Setting::group, "staff", ""}}, {"data", {Setting::filesystem, "/dev/sdb1", "bb"}}};
    EXPECT_THAT(lacks_of_beta(), testing::AllOf(HasSubstr("does not exist on beta"), HasSubstr("is a different disk")));
}

TEST_F(PairWithADatabase, NoThirdVoteIsALack) {
    config.spec.quorum_disk.reset();
    EXPECT_THAT(lacks_of_beta(), HasSubstr("no third vote"));
}

TEST_F(PairWithADatabase, PausedOrFlappingNodeIsNotReady) {
    decision.paused[1] = true;
    decision.losses[1] = {now_ms - 3000, now_ms - 2000, now_ms - 1000};
    EXPECT_THAT(lacks_of_beta(), testing::AllOf(HasSubstr("is paused"), HasSubstr("was lost at least 3 times")));
}

TEST_F(PairWithADatabase, ExhaustedFailoverLimitIsALackUnlessItOnlyDelays) {
    state.failovers.resize(2);
    EXPECT_THAT(lacks_of_beta(), HasSubstr("has reached its failover-limit of 2"));
    group().failover_backoff = true;
    EXPECT_EQ(lacks_of_beta(), "");
}

class StrayMountPolicy : public PairWithADatabase {
protected:
    using Action = MountPolicy::Action;

    Action action_on(NodeIndex node, bool has_permit = true) {
        auto const decided = std::make_shared<Decision const>(decision);
        ManagedMounts(loop, node, dir / "run", dir / "", decided)
            .follow(std::make_shared<Config const>(config), decided, has_permit);
        return written().action;
    }
    MountPolicy written() const { return MountPolicy::read(dir / "run", "data"); }

    test::TempDir dir;
    test::TestLoop loop;
};

TEST_F(StrayMountPolicy, ShutsDownOnlyIfThePeerMayHaveTheSameDiskMounted) {
    EXPECT_EQ(action_on(NodeIndex::b), Action::shut_down);
    EXPECT_EQ(action_on(NodeIndex::a), Action::unmount);
    EXPECT_EQ(action_on(NodeIndex::a, false), Action::shut_down) << "the peer may have taken over";
    state.wanted_online = false;
    EXPECT_EQ(action_on(NodeIndex::b), Action::unmount);
    state.wanted_online = true;
    set_type(group().resources[1], "mirror");
    filesystem().depends = {Dependency::Kind::name, "server", {}};
    EXPECT_EQ(action_on(NodeIndex::b), Action::unmount);
    filesystem().possible = {true, false};
    EXPECT_EQ(action_on(NodeIndex::b), Action::ignore);
}

TEST_F(StrayMountPolicy, MaintenanceExemptsOnlyTheOwner) {
    state.maintenance_until = maintenance_without_end;
    EXPECT_EQ(action_on(NodeIndex::a), Action::adopt);
    EXPECT_EQ(action_on(NodeIndex::b), Action::shut_down);
}

TEST_F(StrayMountPolicy, OwnerAdoptsForAShortTimeAfterMaintenance) {
    ManagedMounts mounts(loop, NodeIndex::a, dir / "run", dir / "", std::make_shared<Decision const>(decision));
    auto const follow = [&](bool has_permit) {
        mounts.follow(std::make_shared<Config const>(config), std::make_shared<Decision const>(decision), has_permit);
        return written().action;
    };
    state.maintenance_until = maintenance_without_end;
    EXPECT_EQ(follow(true), Action::adopt);
    state.maintenance_until = 0;
    EXPECT_EQ(follow(true), Action::adopt);
    EXPECT_EQ(follow(false), Action::shut_down);
    EXPECT_EQ(follow(true), Action::adopt);
    EXPECT_TRUE(loop.run_until([this] { return written().action == Action::unmount; }));
}

TEST_F(StrayMountPolicy, NewNodeWaitsAndTakesTheUuidOnlyFromTheOwner) {
    ManagedMounts mounts(loop, NodeIndex::a, dir / "run", dir / "", nullptr);
    mounts.follow(std::make_shared<Config const>(config), nullptr, false);
    both.peer->settings = {{"data", {Setting::filesystem, "/dev/sdb1", "aa"}}};
    both.peer->looked_at = {"data"};
    mounts.identify(*both.peer, nullptr);
    EXPECT_EQ(written(), (MountPolicy{Action::wait, ""}));
    both.peer->looked_at.clear();
    mounts.identify(*both.peer, nullptr);
    EXPECT_EQ(written().uuid, "aa");
}

TEST_F(StrayMountPolicy, AKnownFilesystemYieldsOnlyToOneThatBothNodesFind) {
    filesystem().attributes["group-storage"] = "yes";
    ManagedMounts mounts(loop, NodeIndex::a, dir / "run", dir / "", nullptr);
    mounts.follow(std::make_shared<Config const>(config), nullptr, false);
    auto const peer_mounts = [&](char const* uuid, char const* seen_here) {
        both.peer->looked_at.clear();
        both.peer->settings = {{"data", {Setting::filesystem, "/dev/sdb1", uuid}}};
        both.own->settings = {{"data", {Setting::filesystem, "/dev/sdb1", seen_here}}};
        mounts.identify(*both.peer, &*both.own);
        return written();
    };
    EXPECT_EQ(peer_mounts("aa", "bb"), (MountPolicy{Action::wait, "aa", true}));
    EXPECT_EQ(peer_mounts("bb", "aa").uuid, "aa");
    EXPECT_EQ(peer_mounts("cc", "cc").uuid, "cc");
}

TEST_F(StrayMountPolicy, DropInComesAndGoesWithTheResource) {
    setenv("CLUSTERD_SYSTEMD_UNITS", (dir / "units").c_str(), 1);
    auto const becomes = [this](bool present) {
        std::string const directory = dir / "units/srv-my\\x2ddb.mount.d";
        for (int i = 0; i < 3000 && std::filesystem::exists(directory) != present; ++i)
            std::this_thread::sleep_for(std::chrono::milliseconds(10));
        return std::filesystem::exists(directory) == present;
    };
    {
        ManagedMounts mounts(loop, NodeIndex::a, dir / "run", dir / "", nullptr);
        mounts.follow(std::make_shared<Config const>(config), nullptr, false);
        EXPECT_TRUE(becomes(true));
        set_type(filesystem(), "dummy");
        mounts.follow(std::make_shared<Config const>(config), nullptr, false);
        EXPECT_TRUE(becomes(false));
    }
    unsetenv("CLUSTERD_SYSTEMD_UNITS");
}

}  // namespace
}  // namespace clusterd
