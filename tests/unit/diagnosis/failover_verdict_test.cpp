// Whether a group would fail over, and how the findings of one cause become one entry and one mail.
#include "clusterd/diagnosis/failover_verdict.hpp"

#include "clusterd/diagnosis/problem_mail.hpp"
#include "clusterd/diagnosis/problems.hpp"
#include "clusterd/diagnosis/status.hpp"
#include "tests/unit/diagnosis/five_applications.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace clusterd::verdict_test {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

class Verdicts : public testing::Test, protected FiveApplications {
protected:
    std::string answer(std::size_t group = 0) {
        FailoverVerdict const& verdict = judged().groups.at(group).failover;
        return verdict.answer + " " + verdict.code;
    }
    std::vector<GroupedProblem> problems() const { return grouped_problems(status, diagnose(status, rfc3339).findings); }

    std::vector<std::string> mails_during(int seconds) {
        std::vector<std::string> texts;
        for (Diagnosis const diagnosis = diagnose(status, rfc3339); seconds > 0; --seconds) {
            now = now + std::chrono::seconds(1);
            auto const changes = ledger.update(now, diagnosis, {});
            for (ProblemChange const& late : mail.review(now, status, diagnosis, ledger.open())) texts.push_back(late.message);
            for (ProblemChange const& change : changes)
                if (auto const text = mail.text_for(now, change)) texts.push_back(*text);
        }
        return texts;
    }

    ProblemLedger ledger{std::chrono::seconds(3)};
    ProblemMail mail;
    Instant now;
};

TEST_F(Verdicts, AHealthyGroupFailsOverAndNamesItsLoss) {
    EXPECT_EQ(verdict_sentences(judged().groups[0].failover), "Fails over automatically. A failover loses at most 30 s of writes.");
    EXPECT_EQ(parse_status(status_json(status))->groups[0].failover, status.groups[0].failover);
}

TEST_F(Verdicts, APlanPromisesNothingThatANodeIsNotReadyFor) {
    EXPECT_EQ(verdict_sentences(planned_verdict({.vote = ThirdVote::witness, .unready = {"web-ip"}})),
              "Failover at risk. A node is not ready to start web-ip.");
    EXPECT_EQ(planned_verdict({.vote = ThirdVote::gateway, .has_data = true, .unready = {"web-ip"}}).answer,
              failover_answer::manual);
}

TEST_F(Verdicts, APlanPromisesNothingForANodeThatHasNotAnswered) {
    EXPECT_EQ(planned_verdict({.vote = ThirdVote::witness, .unasked = {"beta"}}).answer, failover_answer::unchecked);
    EXPECT_EQ(planned_verdict({.vote = ThirdVote::witness, .unready = {"ip"}, .unasked = {"beta"}}).answer,
              failover_answer::at_risk);
    EXPECT_EQ(planned_verdict({.vote = ThirdVote::none, .unasked = {"beta"}}).answer, failover_answer::manual);
}

TEST_F(Verdicts, APlanWithAnOpenRiskIsAtRisk) {
    EXPECT_EQ(planned_verdict({.vote = ThirdVote::witness, .has_open_risks = true}).answer, failover_answer::at_risk);
    EXPECT_EQ(planned_verdict({.vote = ThirdVote::none, .has_open_risks = true}).answer, failover_answer::manual);
}

TEST_F(Verdicts, TheLossIsThatOfTheWeakestStorage) {
    GroupSpec& group = spec.groups[0];
    auto const loss_with = [&group](ResourceTraits const& traits) {
        group.resources[1].traits = traits;
        return loss_text(planned_verdict(failover_design(ThirdVote::disk, group)));
    };
    EXPECT_EQ(loss_with({}), "no managed data");
    EXPECT_EQ(loss_with({.shares_data = true}), "an unknown amount");
    group.resources.emplace_back().traits.mirrored = true;
    EXPECT_EQ(loss_with({.replicated = true}), "no flushed write");
    EXPECT_EQ(loss_with({.replicated = true, .acknowledges_early = true}), "at most 30 s of writes");
    EXPECT_EQ(loss_with({.replicated = true, .agent_replicates = true}), "an unknown amount");
}

TEST_F(Verdicts, StateThatWasLeftOutIsALossButNoProblem) {
    status.groups[0].left_out = {"/srv/uploads", "mariadb.service"};
    EXPECT_EQ(verdict_sentences(judged().groups[0].failover),
              "Fails over automatically. A failover loses unprotected state. You have left out /srv/uploads, mariadb.service.");
    EXPECT_EQ(status.groups[0].failover.max_loss_ms, -1);
    EXPECT_EQ(parse_status(status_json(status))->groups[0].failover, status.groups[0].failover);
    EXPECT_EQ(loss_text(status.groups[1].failover), "at most 30 s of writes");
    EXPECT_TRUE(problems().empty());
}

TEST_F(Verdicts, WithOnlyARouterDataFailsOverByHand) {
    use_router();
    spec.groups[1].resources[1].traits = {};
    EXPECT_EQ(answer(0), "manual gateway-vote");
    EXPECT_EQ(answer(1), "automatic ");
    EXPECT_THAT(diagnose(status, rfc3339).headline, HasSubstr("manual failover only"));
}

TEST_F(Verdicts, EachWorseFactOverridesTheOthers) {
    inspections.peer->looked_at.clear();
    EXPECT_EQ(answer(), "unchecked ");
    status.warn({.cause = Cause::start_failed, .group = "shop", .hinders = NodeIndex::b});
    EXPECT_EQ(answer(), "at-risk start-failed");
    status.facts.peer_reads_disk = false;
    EXPECT_EQ(answer(), "manual quorum-unreachable");
    status.old_copies["shop-data"].node = NodeIndex::b;
    EXPECT_EQ(answer(), "no outdated-replica");
    status.nodes[1].paused = true;
    EXPECT_EQ(answer(), "no node-paused");
    status.nodes[1].state = NodeState::down;
    EXPECT_EQ(answer(), "no peer-down");
    status.groups[0].wanted_online = false;
    EXPECT_EQ(answer(), "offline ");
}

TEST_F(Verdicts, AFaultConcernsOnlyItsGroupAndItsNode) {
    inspections.peer->lacks.push_back({.message = "no interface", .resource = "shop-ip"});
    status.warn({.cause = Cause::client_route, .hinders = NodeIndex::a});
    EXPECT_EQ(answer(0), "at-risk standby-not-ready");
    EXPECT_EQ(answer(1), "automatic ");
}

TEST_F(Verdicts, TheStandbyIsNotCalledThisNode) {
    inspections.peer->lacks.push_back({.message = "this node's port 80 is in use on this node", .resource = "shop-ip"});
    EXPECT_EQ(judged().groups[0].failover.reason, "beta is not ready to start shop-ip: beta's port 80 is in use on beta.");
}

TEST_F(Verdicts, AMistakeOnBothServersIsOneProblem) {
    auto const warn = [this](std::string const& group, std::string const& node, std::string const& what) {
        status.warn({.cause = Cause::server_warning, .message = group + " on " + node + ": " + what, .group = group, .node = node});
    };
    for (char const* const group : {"shop", "wiki"})
        for (char const* const node : {"alpha", "beta"}) warn(group, node, "line 7 is invalid.");
    EXPECT_THAT(mails_during(600), ElementsAre(HasSubstr("shop on both nodes: line 7 is invalid. This affects shop, wiki.")));
    ASSERT_EQ(problems().size(), 1U);
    EXPECT_EQ(problems()[0].findings.size(), 4U);
    warn("files", "alpha", "line 7 is invalid.");
    warn("files", "beta", "the archive fails.");
    ASSERT_EQ(problems().size(), 3U);
    EXPECT_EQ(problems()[1].finding.message, "files on alpha: line 7 is invalid.");
    EXPECT_EQ(problems()[2].finding.message, "files on beta: the archive fails.");
}

TEST_F(Verdicts, AFailoverIsOneNoteWithItsLargestLossAndTheNewestComesFirst) {
    auto const lose = [this](std::string const& node, std::string const& group, std::int64_t loss_ms, std::int64_t minute) {
        status.warn({.cause = Cause::data_missing,
                     .message = "/" + group + " has lost writes.",
                     .group = group,
                     .node = node,
                     .loss_ms = loss_ms,
                     .at_wall_ms = minute * 60'000});
    };
    lose("beta", "files", 20'000, 2);
    lose("alpha", "broker", 25'000, 1);
    lose("alpha", "mail", 3000, 20);
    lose("alpha", "shop", 11'200, 20);
    lose("alpha", "wiki", 9000, 20);
    ASSERT_EQ(problems().size(), 3U);
    EXPECT_EQ(message_with_groups(problems()[0]),
              "alpha has taken over several directories from their copies, and up to 12 s of the last writes on beta may be "
              "missing. That was at " +
                  rfc3339(1'200'000) + ". This affects mail, shop, wiki.");
    EXPECT_EQ(problems()[1].finding.group, "files");
}

TEST_F(Verdicts, AFullStandbyDiskIsOneProblemAndHidesNoOther) {
    fill_standby_disk();
    EXPECT_EQ(answer(), "no storage-failed");
    status.groups[0].note = "Group shop cannot move to beta now.";
    status.warn({.cause = Cause::standby_not_ready,
                 .message = "/var/lib is full",
                 .group = "shop",
                 .node = "beta",
                 .fault = FaultKind::full});
    ASSERT_EQ(problems().size(), 1U);
    EXPECT_EQ(problems()[0].findings.size(), 18U);
    status.warn({.cause = Cause::standby_not_ready, .message = "nginx is missing", .group = "shop", .node = "beta"});
    status.warn({.cause = Cause::storage_filling, .node = "alpha"});
    EXPECT_EQ(problems().size(), 3U);
}

TEST_F(Verdicts, AFullDiskOfTheOwnerIsAFailure) {
    status.warn({.cause = Cause::storage_failed, .group = "shop", .requests_fail = true, .node = "alpha"});
    EXPECT_EQ(diagnose(status, rfc3339).severity, Severity::error);
    EXPECT_EQ(answer(), "automatic ");
}

TEST_F(Verdicts, OneCauseSendsOneMailAndOneForItsEnd) {
    Status const healthy = status;
    fill_standby_disk();
    EXPECT_THAT(mails_during(600), ElementsAre(HasSubstr("This affects broker, files, mail, shop, wiki. Free some space")));
    EXPECT_EQ(ledger.open().size(), 16U);
    status = healthy;
    EXPECT_THAT(mails_during(600), ElementsAre(HasSubstr("has ended")));
}

TEST_F(Verdicts, AConsequenceThatOutlastsItsCauseIsMailed) {
    fill_standby_disk();
    mails_during(60);
    status.typed_warnings.clear();
    status.warnings.clear();
    EXPECT_THAT(mails_during(600), ElementsAre(HasSubstr("has ended"), HasSubstr("has been outdated")));
}

}  // namespace
}  // namespace clusterd::verdict_test
