// What clusterctl shows of replicated resources and clones, and what `clusterctl copy` asks before it gives a command.
#include "clusterd/core/model/causes.hpp"
#include "clusterd/core/model/copy_outside.hpp"
#include "clusterd/diagnosis/status.hpp"
#include "clusterd/programs/clusterctl/text/why_text.hpp"
#include "tests/unit/api/fake_daemon.hpp"
#include "tests/unit/api/tool_process.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>

namespace clusterd::copy_test {
namespace {

using ::testing::AllOf;
using ::testing::HasSubstr;
using ::testing::Not;

// The primary of `pg` is on alpha, which is the reporting node. The replica on beta is current.
class ReplicatedDatabase : public ::testing::Test {
protected:
    ReplicatedDatabase() {
        status.facts.known = status.facts.has_state = status.facts.has_vote = true;
        group().resources[1].name = "pg";
        group().resources[1].type = "postgres";
        replication.group = "web";
        replication.last_primary = NodeIndex::a;
        alpha.state.role = CopyRole::primary;
        beta.state.role = CopyRole::replica;
        alpha.current = beta.current = alpha.state.has_data = beta.state.has_data = true;
        beta.lag_bytes = 0;
    }

    GroupStatus& group() { return status.groups[0]; }

    static void outdate(CopyStatus& copy) {
        copy.current = false;
        copy.lag_bytes = -1;
        copy.outdated_since_ms = 1'764'000'060'000;
    }

    void end_primary() {
        alpha.state.role = CopyRole::replica;
        group().state = GroupState::offline;
        for (auto& resource : group().resources) resource.report.state = ResourceState::offline;
    }

    void lose_primary_on_beta() {
        end_primary();
        outdate(alpha);
        beta.state = {};
        replication.last_primary = group().owner = NodeIndex::b;
        status.role = Role::alone;
        status.permit = PermitSource::alone;
        status.nodes[1].state = NodeState::down;
        for (auto& link : status.nodes[1].links) link.up = false;
    }

    Ran clusterctl(std::vector<std::string> arguments, std::string const& input = "") {
        testing::FakeDaemon daemon;
        daemon.on_loop([&] { daemon.backend.shown = status; });
        arguments.insert(arguments.end(), {"--no-wait", "--socket", daemon.socket()});
        Ran ran = run(std::move(arguments), input);
        daemon.on_loop([&] { given = daemon.backend.given; });
        std::replace(ran.err.begin(), ran.err.end(), '\n', ' ');
        return ran;
    }

    std::string_view root_cause() const { return diagnose(status, rfc3339).code; }

    Status status = testing::well_status();
    ReplicationStatus& replication = status.replicated["pg"];
    CopyStatus& alpha = replication.copies[0];
    CopyStatus& beta = replication.copies[1];
    std::vector<Command> given;
};

TEST_F(ReplicatedDatabase, HealthyPairShowsRolesAndLag) {
    EXPECT_EQ(root_cause(), "ok");
    std::string const summary = "primary on alpha; replica on beta: current, sync, 0 B behind";
    EXPECT_THAT(clusterctl({"status"}).out, HasSubstr("\npg  postgres  " + summary + "\n"));
    EXPECT_THAT(clusterctl({"status", "pg"}).out, HasSubstr("pg: " + summary + "\n"));
    EXPECT_THAT(status_json(status), AllOf(HasSubstr(R"("primary":"alpha")"), HasSubstr(R"("summary":")" + summary)));
}

TEST_F(ReplicatedDatabase, EverythingSurvivesTheJson) {
    outdate(beta);
    beta.kept = beta.state.needs_rebuild = replication.spec.accepts_loss = true;
    beta.state.message = "copied \"40 %\"";
    beta.state.port = 5432;
    replication.spec.mode = ReplicationMode::async;
    group().resources[0].on_standby.emplace().state = ResourceState::failed;
    status.warn(Cause::standby_not_ready, "a program is missing", "", "web");
    auto const read = parse_status(status_json(status));
    ASSERT_TRUE(read) << read.error();
    EXPECT_EQ(status_json(*read), status_json(status));
    EXPECT_EQ(read->replicated.at("pg").copies[1].state, beta.state);
    EXPECT_EQ(read->typed_warnings, status.typed_warnings);
}

TEST_F(ReplicatedDatabase, OutdatedReplicaShowsItsProgress) {
    outdate(beta);
    beta.state.role = CopyRole::rebuilding;
    beta.state.message = "rewinding";
    EXPECT_EQ(root_cause(), "replica-not-current");
    EXPECT_THAT(clusterctl({"status"}).out, HasSubstr("outdated since 2025-11-24 16:01, rebuilding (rewinding). No failover"));
    replication.spec.mode = ReplicationMode::strict;
    EXPECT_EQ(diagnose(status, rfc3339).findings.front().severity, Severity::error);
}

TEST_F(ReplicatedDatabase, LostPrimaryIsExplainedOnceWithTheLoss) {
    lose_primary_on_beta();
    EXPECT_EQ(root_cause(), "no-current-copy");
    EXPECT_THAT(clusterctl({"status"}).out,
                AllOf(HasSubstr("lose what was written on beta since about 2025-11-24 16:01"),
                      HasSubstr("clusterctl online --alone\n"), Not(HasSubstr("DRBD")), Not(HasSubstr("taken over"))));
}

TEST_F(ReplicatedDatabase, LossIsNotSuggestedWhileACurrentCopyIsAvailable) {
    end_primary();
    outdate(alpha);
    EXPECT_THAT(clusterctl({"status"}).out, Not(HasSubstr("accept-loss")));
    Ran const ran = clusterctl({"copy", "accept-loss", "pg"}, "pg\n");
    EXPECT_EQ(ran.code, 5);
    EXPECT_THAT(ran.err, HasSubstr("the copy of pg on beta is current"));
    EXPECT_TRUE(given.empty());
}

TEST_F(ReplicatedDatabase, EmptyLastPrimaryIsNotRecommended) {
    end_primary();
    alpha.current = beta.current = alpha.state.has_data = false;
    EXPECT_THAT(clusterctl({"status"}).out, HasSubstr("To use that copy: clusterctl copy accept-loss pg --node beta\n"));
    EXPECT_THAT(clusterctl({"copy", "accept-loss", "pg"}).err, HasSubstr("The copy on alpha is empty"));
}

TEST_F(ReplicatedDatabase, FirstStartWithTwoCopiesOffersBoth) {
    end_primary();
    replication.last_primary.reset();
    alpha.current = beta.current = false;
    EXPECT_EQ(root_cause(), "no-current-copy");
    EXPECT_THAT(clusterctl({"status"}).out, AllOf(HasSubstr("both nodes have data"), HasSubstr("copy use pg --node beta")));
    beta.state.has_data = false;
    EXPECT_NE(root_cause(), "no-current-copy");
}

TEST_F(ReplicatedDatabase, AcceptLossNeedsTheTypedName) {
    lose_primary_on_beta();
    Ran const declined = clusterctl({"copy", "accept-loss", "pg"}, "yes\n");
    EXPECT_EQ(declined.code, 5);
    EXPECT_THAT(declined.err, HasSubstr("If you can start beta again"));
    EXPECT_TRUE(given.empty());
    EXPECT_EQ(clusterctl({"copy", "accept-loss", "pg"}, "pg\n").code, 0);
    ASSERT_EQ(given.size(), 1U);
    EXPECT_EQ(given[0].verb, Verb::accept_loss);
    EXPECT_EQ(given[0].to, "alpha");
}

TEST_F(ReplicatedDatabase, OnlyAKeptCopyIsDiscarded) {
    EXPECT_THAT(clusterctl({"copy", "discard", "pg"}, "pg\n").err, HasSubstr("nothing to discard"));
    outdate(beta);
    beta.kept = true;
    EXPECT_EQ(root_cause(), "copy-kept");
    EXPECT_THAT(clusterctl({"copy", "discard", "pg"}, "pg\n").err, HasSubstr("discard pg --node beta"));
    EXPECT_EQ(clusterctl({"copy", "discard", "web-ip"}, "web-ip\n").code, 5);
    EXPECT_EQ(clusterctl({"copy", "discard", "pg", "--node", "gamma"}, "pg\n").code, 5);
    EXPECT_EQ(clusterctl({"copy", "discard", "pg", "--node", "beta"}, "pg\n").code, 0);
    ASSERT_EQ(given.size(), 1U);
    EXPECT_EQ(given[0].verb, Verb::discard);
    EXPECT_EQ(given[0].to, "beta");
}

TEST_F(ReplicatedDatabase, RestoredCopyAsksWhichIsRight) {
    end_primary();
    alpha.current = false;
    alpha.undecided = alpha.state.foreign = true;
    EXPECT_EQ(root_cause(), "copy-unknown");
    EXPECT_THAT(clusterctl({"status"}).out, AllOf(HasSubstr("copy use pg --node alpha"), HasSubstr("copy use pg --node beta")));
    EXPECT_EQ(clusterctl({"copy", "use", "pg"}, "pg\n").code, 0);
    ASSERT_EQ(given.size(), 1U);
    EXPECT_EQ(given[0].verb, Verb::use);
}

TEST_F(ReplicatedDatabase, ThePrimaryIsNeverRebuilt) {
    EXPECT_EQ(clusterctl({"copy", "rebuild", "pg"}, "pg\n").code, 5);
    EXPECT_EQ(clusterctl({"copy", "rebuild", "pg", "--node", "beta"}, "pg\n").code, 0);
}

TEST_F(ReplicatedDatabase, RisksOfAServerAreFindings) {
    beta.state.warning = "This version is not tested.";
    EXPECT_EQ(root_cause(), "server-warning");
    beta.state.unverified = true;
    EXPECT_EQ(root_cause(), "copy-unverified");
    outdate(beta);
    alpha.state.commits_blocked = true;
    EXPECT_EQ(root_cause(), "commits-blocked");
}

TEST_F(ReplicatedDatabase, OutsideReplicasAreShown) {
    std::vector<OutsideReplica> replicas(8, {.name = "weekly\n", .address = "", .state = OutsideReplica::State::disconnected});
    replicas[0] = {.name = "offsite", .address = "10.9.0.4", .state = OutsideReplica::State::streaming, .lag = 512};
    report_outside_replicas(alpha.state, replicas);
    EXPECT_THAT(clusterctl({"status"}).out, AllOf(HasSubstr("outside replica offsite (10.9.0.4) of alpha: streaming, 512 B behind"),
                                                  HasSubstr("outside replica weekly? of alpha: not connected"),
                                                  HasSubstr("further outside replicas of alpha: 2")));
    add_outside_warning(alpha.state, {"It is ahead.", "Rewind it."});
    EXPECT_EQ(root_cause(), "outside-replica");
    EXPECT_THAT(clusterctl({"status"}).out, AllOf(HasSubstr("pg on alpha: It is ahead."), HasSubstr("Rewind it.")));
}

TEST_F(ReplicatedDatabase, FailedCloneIsShown) {
    group().resources[0].on_standby.emplace().state = ResourceState::failed;
    EXPECT_EQ(root_cause(), "standby-not-ready");
    EXPECT_THAT(clusterctl({"status"}).out, HasSubstr("runs on both nodes: online on alpha; failed on beta"));
}

TEST_F(ReplicatedDatabase, WhyLeavesOutTheWarningsOfOtherGroups) {
    status.warn(Cause::standby_not_ready, "about mail", "", "mail");
    status.warn(Cause::standby_not_ready, "about web", "", "web");
    status.warn(Cause::standby_not_ready, "about the node");
    tool::Known known;
    known.status = status;
    auto const text_about = [&](std::string const& name) { return tool::why_text(tool::find_why(known, name, 0).value(), {}, 0); };
    EXPECT_THAT(text_about("web"), AllOf(HasSubstr("about web"), HasSubstr("about the node"), Not(HasSubstr("about mail"))));
    EXPECT_THAT(text_about("beta"), HasSubstr("about mail"));
}

}  // namespace
}  // namespace clusterd::copy_test
