// Copied directories in the simulator, alone and beside a replicated resource.
#include "clusterd/core/model/cause.hpp"
#include "clusterd/core/model/mirrors.hpp"
#include "clusterd/simulation/copied_files.hpp"
#include "tests/unit/core/synced_pair.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdlib>

namespace clusterd::sim::replicated_tests {
namespace {

struct CopyingPair : ReplicatedPair {
    explicit CopyingPair(OtherData data, ReplicationSpec const& replication = {})
        : ReplicatedPair(with_other_data(replicated_config(replication, false), data)),
          group(data == OtherData::copied_in_own_group ? "app" : "db") {
        start();
        EXPECT_TRUE(run_until([this] { return is_in_sync() && serves(alpha); }));
        run(2 * second);
    }
    CopiedFiles& files() { return *cluster.copied.at("files"); }
    bool serves(NodeIndex node) {
        Machine const& machine = cluster.machine(node);
        return machine.up() && machine.running.at(group + "-ip").truth == Truth::on;
    }
    bool comes_to_serve(NodeIndex node, Ns limit = 20 * second) {
        return run_until([&] { return serves(node); }, limit);
    }
    DecisionPtr decision(NodeIndex node) { return cluster.machine(node).node->decision(); }
    bool is_marked(NodeIndex node, std::string const& name = "files") {
        DecisionPtr const known = decision(cluster.machine(alpha).up() ? alpha : beta);
        return known->old_copies.contains(name) && known->old_copies.at(name).node == node;
    }
    // The standby lacks a write, but not for long enough to be marked.
    void cut_after_a_write(NodeIndex standby) {
        ASSERT_TRUE(run_until([&] { return !files().has_every_write(standby); }));
        files().cut_until = never;
        ASSERT_FALSE(is_marked(standby));
    }
    void outdate_files_on_beta() {
        files().cut_until = never;
        ASSERT_TRUE(run_until([this] { return is_marked(beta); }));
        run(5 * second);
    }
    void move_to(NodeIndex node) {
        if (!serves(node)) {
            ASSERT_EQ(order(alpha, Verb::move, group), Outcome::done);
        }
        run(2 * second);
    }
    Outcome outcome_of(Command const& command) {
        cluster.command(alpha, command);
        run_until([&] { return cluster.memory.commands.at(command.id).ended != never; });
        return cluster.memory.commands.at(command.id).outcome;
    }
    void accept_loss_of_files(NodeIndex node) {
        files().accept_loss();
        Command command{"accept", Verb::outdate, "files", decision(node)->old_copies.at("files").mark};
        command.on = false;
        cluster.command(node, command);
    }

    std::string group;
};

TEST(Copied, AMoveLosesNothingAndAFailoverOnlyTheLastWrites) {
    CopyingPair pair(OtherData::copied_in_own_group);
    pair.move_to(beta);
    EXPECT_EQ(pair.cluster.memory.probes["a failover lost the last writes"], 0U);
    pair.cut_after_a_write(alpha);
    pair.cluster.power_cut(beta);
    EXPECT_TRUE(pair.comes_to_serve(alpha));
    EXPECT_EQ(pair.cluster.memory.probes["a failover lost the last writes"], 1U);
    EXPECT_TRUE(pair.is_marked(beta));
    pair.files().cut_until = 0;
    pair.cluster.power_on(beta);
    EXPECT_TRUE(pair.run_until([&] { return !pair.is_marked(beta); }));
}

TEST(Copied, AnOutdatedCopyWaitsForTheOperator) {
    CopyingPair pair(OtherData::copied_in_own_group);
    pair.outdate_files_on_beta();
    std::uint64_t const writes = pair.files().writes();
    pair.run(second);
    EXPECT_GT(pair.files().writes(), writes);
    EXPECT_EQ(pair.order(alpha, Verb::move, "app"), Outcome::refused);
    pair.cluster.power_cut(alpha);
    EXPECT_FALSE(pair.comes_to_serve(beta));
    pair.accept_loss_of_files(beta);
    EXPECT_TRUE(pair.comes_to_serve(beta));
}

// One node leads, so the two owners cover a mark from the leader and a mark from the follower.
TEST(Copied, AMoveWhoseLastCopyFailsIsCancelled) {
    for (NodeIndex const owner : {alpha, beta}) {
        CopyingPair pair(OtherData::copied_in_own_group);
        pair.move_to(owner);
        pair.cut_after_a_write(other(owner));
        EXPECT_EQ(pair.order(alpha, Verb::move, "app"), Outcome::failed);
        EXPECT_TRUE(pair.comes_to_serve(owner));
        EXPECT_EQ(pair.cluster.memory.probes["a last copy failed"], 1U);
        EXPECT_TRUE(pair.is_marked(other(owner)));
    }
}

TEST(Copied, ADrainWhoseLastCopyFailsReportsThat) {
    CopyingPair pair(OtherData::copied_in_own_group);
    pair.cut_after_a_write(beta);
    Command drain{"drain", Verb::pause, "alpha"};
    drain.drain = true;
    EXPECT_EQ(pair.outcome_of(drain), Outcome::failed);
    EXPECT_TRUE(pair.comes_to_serve(alpha));
}

TEST(Copied, AShutdownWhoseLastCopyFailsLeavesTheGroupDown) {
    for (NodeIndex const owner : {alpha, beta}) {
        CopyingPair pair(OtherData::copied_in_own_group);
        pair.move_to(owner);
        pair.cut_after_a_write(other(owner));
        pair.cluster.leave(owner);
        EXPECT_TRUE(pair.run_until([&] { return !pair.cluster.machine(owner).up(); }, 10 * second));
        EXPECT_EQ(pair.cluster.memory.probes["a last copy failed"], 1U);
        EXPECT_FALSE(pair.comes_to_serve(other(owner)));
        pair.cluster.power_cut(owner);
        pair.cluster.power_on(owner);
        EXPECT_TRUE(pair.comes_to_serve(owner));
    }
}

TEST(Copied, TheMarkFollowsANewName) {
    CopyingPair pair(OtherData::copied_in_own_group);
    pair.outdate_files_on_beta();
    ASSERT_EQ(pair.order(alpha, Verb::offline, "app"), Outcome::done);
    auto renamed = std::make_shared<Config>(*pair.cluster.setup.config);
    renamed->hash[0] = 2;
    renamed->xml = "<cluster renamed/>";
    std::vector<ResourceSpec>& resources = renamed->spec.groups[1].resources;
    resources[0].name = resources[1].depends.children[0].name = "uploads";
    Command apply{"apply", Verb::apply};
    apply.config = renamed;
    ASSERT_EQ(pair.outcome_of(apply), Outcome::done);
    EXPECT_TRUE(pair.is_marked(beta, "uploads"));
    EXPECT_FALSE(pair.is_marked(beta, "files"));
}

TEST(CopiedBesideDatabase, TheGroupRunsOnlyWhereBothAreCurrent) {
    CopyingPair pair(OtherData::copied);
    pair.move_to(beta);
    pair.move_to(alpha);
    ASSERT_TRUE(pair.run_until([&] { return pair.is_in_sync(); }));
    pair.outdate_files_on_beta();
    pair.cluster.power_cut(alpha);
    EXPECT_FALSE(pair.run_until([&] { return pair.is_primary(beta); }, 20 * second));
    EXPECT_EQ(pair.order(beta, Verb::online, "db"), Outcome::failed);
    pair.accept_loss_of_files(beta);
    EXPECT_TRUE(pair.comes_to_serve(beta));
}

// Only alpha has the files, and only beta has the database.
struct SplitPair : CopyingPair {
    SplitPair() : CopyingPair(OtherData::copied) {
        outdate_files_on_beta();
        service.crash_server(alpha, true);
        run(10 * second);
        EXPECT_FALSE(serves(alpha) || serves(beta));
    }
};

TEST(CopiedBesideDatabase, WithOneCurrentPartOnEachNodeTheGroupStartsOnceTheFilesHaveCaughtUp) {
    SplitPair pair;
    Status const status = pair.cluster.machine(beta).node->status(pair.cluster.now_at(beta));
    auto const finding = std::ranges::find(status.typed_warnings, Cause::no_current_copy, &Finding::cause);
    ASSERT_NE(finding, status.typed_warnings.end());
    EXPECT_THAT(finding->next, testing::HasSubstr("'clusterctl copy accept-loss files'"));
    EXPECT_THAT(finding->next, testing::HasSubstr("'clusterctl copy accept-loss store --node alpha'"));
    pair.files().cut_until = 0;
    EXPECT_TRUE(pair.comes_to_serve(beta));
}

TEST(CopiedBesideDatabase, WithOneCurrentPartOnEachNodeTheOperatorMayGiveUpEither) {
    SplitPair without_files;
    without_files.accept_loss_of_files(alpha);
    EXPECT_TRUE(without_files.comes_to_serve(beta));

    SplitPair without_commits;
    without_commits.service.accept_loss();
    EXPECT_EQ(without_commits.order(alpha, Verb::accept_loss, "store", "alpha"), Outcome::done);
    EXPECT_TRUE(without_commits.comes_to_serve(alpha));
    EXPECT_EQ(without_commits.decision(alpha)->copies.at("store").kept, beta);
}

TEST(CopiedBesideDatabase, RandomFaults) {
    auto const number = [](char const* name, std::uint64_t otherwise) {
        char const* const text = std::getenv(name);  // NOLINT(concurrency-mt-unsafe)
        return text != nullptr ? std::strtoull(text, nullptr, 10) : otherwise;
    };
    constexpr std::array kinds{OtherData::copied, OtherData::mirror, OtherData::copied_in_own_group};
    std::uint64_t const first = number("CLUSTERD_SIM_FROM", 1);
    for (std::uint64_t seed = first; seed < first + number("CLUSTERD_SIM_SEEDS", 30); ++seed)
        EXPECT_EQ(run_replicated_seed(seed, BrokenPromise::none, kinds[seed % kinds.size()]), "") << "seed " << seed;
}

}  // namespace
}  // namespace clusterd::sim::replicated_tests
