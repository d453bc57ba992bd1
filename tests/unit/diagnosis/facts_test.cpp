// Grouping, verdicts, mails and steps depend on the facts of findings, and the headline on what the clients meet.
#include "clusterd/core/model/causes.hpp"
#include "clusterd/diagnosis/general_advice.hpp"
#include "clusterd/diagnosis/problem_mail.hpp"
#include "clusterd/diagnosis/problems.hpp"
#include "clusterd/diagnosis/status.hpp"
#include "clusterd/wire/finding_json.hpp"
#include "clusterd/wire/lack_facts.hpp"
#include "tests/unit/diagnosis/five_applications.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <functional>

namespace clusterd::facts_test {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::StartsWith;

class Facts : public ::testing::Test, protected FiveApplications {
protected:
    Diagnosis diagnosis() { return diagnose(*parse_status(status_json(judged())), rfc3339); }
    std::vector<GroupedProblem> problems() { return grouped_problems(status, diagnosis().findings); }

    void lose_peer() {
        status.nodes[1].state = NodeState::down;
        status.nodes[1].links[0] = {"10.0.0.2", false, 5000};
        status.role = Role::alone;
        status.permit = PermitSource::alone;
    }
};

std::size_t mails_for(Status const& status, Diagnosis const& diagnosis) {
    ProblemLedger ledger{std::chrono::seconds(3)};
    ProblemMail mail;
    std::size_t count = 0;
    Instant now;
    for (int second = 0; second < 200; ++second) {
        now = now + std::chrono::seconds(1);
        auto const changes = ledger.update(now, diagnosis, {});
        count += mail.review(now, status, diagnosis, ledger.open()).size();
        for (ProblemChange const& change : changes) count += mail.text_for(now, change).has_value() ? 1U : 0U;
    }
    return count;
}

// All that a screen, a button or a mail is chosen by.
std::string behaviour_of(FiveApplications pair) {
    Status const status = *parse_status(status_json(pair.judged()));
    Diagnosis const diagnosis = diagnose(status, rfc3339);
    std::string text =
        fmt::format("{} {} {} mails\n", diagnosis.code, diagnosis.serving.value_or(false), mails_for(status, diagnosis));
    for (GroupedProblem const& problem : grouped_problems(status, diagnosis.findings))
        text += fmt::format("{} {} {}\n", fmt::join(problem.findings, " "), must_be_shown(problem.finding),
                            json_fields::write(json_fields::steps_json(problem.finding.steps)));
    for (GroupStatus const& group : status.groups)
        text += fmt::format("{} {} {}\n", group.failover.answer, group.failover.code,
                            json_fields::write(json_fields::steps_json(group.failover.steps)));
    return text;
}

std::vector<Finding> bad_day() {
    return {
        {.cause = Cause::standby_not_ready, .group = "shop", .resource = "shop-ip", .node = "beta", .fault = FaultKind::read_only},
        {.cause = Cause::standby_not_ready, .group = "wiki", .node = "beta", .fault = FaultKind::full, .device = "8:17"},
        {.cause = Cause::standby_not_ready, .node = "beta", .fault = FaultKind::vote_unusable},
        {.cause = Cause::quorum_unusable},
        {.cause = Cause::standby_not_ready, .group = "mail", .resource = "mail-ip", .definite = true, .node = "beta"},
        {.cause = Cause::trial_failed, .group = "mail", .resource = "mail-ip", .hinders = NodeIndex::b},
        {.cause = Cause::data_missing, .group = "shop", .node = "alpha", .loss_ms = 3000, .at_wall_ms = 5},
        {.cause = Cause::data_missing, .group = "wiki", .node = "alpha", .loss_ms = 900'000, .at_wall_ms = 7},
        {.cause = Cause::resource_message, .group = "files", .fault = FaultKind::logged_error},
        advised({.cause = Cause::answer_changed, .group = "files", .requests_fail = true}, ctl_step("restart files-ip")),
    };
}

TEST_F(Facts, RandomSentencesChangeNothing) {
    fill_standby_disk();
    for (Finding const& each : bad_day()) status.warn(each);
    status.facts.peer_reads_disk = false;
    auto const reworded = [this](std::function<std::string(std::size_t)> const& text) {
        FiveApplications copy = *this;
        copy.status.warnings.clear();
        std::size_t number = 0;
        for (Finding& each : copy.status.typed_warnings) each.message = text(++number), each.next = text(++number);
        return behaviour_of(copy);
    };
    std::string const plain = reworded([](std::size_t number) { return fmt::format("Sentence {}.", number); });
    EXPECT_THAT(plain, HasSubstr("clusterctl restart files-ip"));
    EXPECT_EQ(reworded([](std::size_t number) { return fmt::format("{:x}", std::hash<std::string>()(std::to_string(number))); }),
              plain);
    EXPECT_EQ(reworded([](std::size_t number) {
                  return fmt::format("{} is full, read-only; the quorum disk can't be used. Run: clusterctl offline shop", number);
              }),
              plain);
}

TEST_F(Facts, TwoFaultyDisksAreTwoProblems) {
    fill_standby_disk();
    status.warn({.cause = Cause::standby_not_ready, .message = "a", .node = "beta", .fault = FaultKind::full, .device = "8:1"});
    EXPECT_EQ(problems().size(), 1U);
    status.warn(
        {.cause = Cause::standby_not_ready, .message = "b", .node = "beta", .fault = FaultKind::read_only, .device = "8:17"});
    EXPECT_EQ(problems().size(), 2U);
    status.warn({.cause = Cause::storage_failed,
                 .message = "c",
                 .group = "shop",
                 .node = "beta",
                 .fault = FaultKind::full,
                 .device = "8:33"});
    EXPECT_EQ(problems().size(), 3U);
}

TEST_F(Facts, AnOlderPeersSentencesAreTranslated) {
    auto const read = [](std::string const& item, json_fields::FindingForm form) {
        return json_fields::read_findings({boost::json::parse(R"({"all":[)" + item + "]}"), ""}, "all", form).at(0);
    };
    EXPECT_EQ(read(R"({"what":"the filesystem of /var is full"})", json_fields::FindingForm::readiness).fault, FaultKind::full);
    Finding const loss = read(R"({"code":"data-missing","message":"beta has taken over /a from its copy, and up to 12 s of it",
        "next":"See 'clusterctl why a'. If alpha is off: clusterctl quorum force"})",
                              json_fields::FindingForm::duty);
    EXPECT_EQ(loss.loss_ms, 12'000);
    EXPECT_EQ(loss.node, "beta");
    EXPECT_THAT(loss.steps,
                ElementsAre(NextStep{"clusterctl why a", First::choice}, NextStep{"clusterctl quorum force", First::peer_off}));
}

TEST_F(Facts, AnAgentHostPassesTheFactsOfItsLacks) {
    Inspection found;
    found.lacks = {{.message = "no room", .definite = true, .fault = FaultKind::full, .device = "8:1"},
                   {.message = "a pool is full"}};
    std::vector<Finding> const lacks = found.lacks;
    pack_facts_of_lacks(found);
    for (Finding& each : found.lacks) each = {.message = each.message};
    unpack_facts_of_lacks(found);
    EXPECT_EQ(found.lacks, lacks);
    EXPECT_TRUE(found.settings.empty());
}

TEST_F(Facts, GeneralAdvicePrintsEachOfItsSteps) {
    std::size_t steps = 0;
    for (CauseInfo const& info : all_causes()) {
        Advice const advice = general_advice({.cause = info.cause, .group = "shop", .resource = "web", .node = "beta"});
        for (NextStep const& step : advice.steps) EXPECT_THAT(advice.text, HasSubstr(step.command)) << info.code;
        steps += advice.steps.size();
    }
    EXPECT_GT(steps, 30U);
    EXPECT_TRUE(general_advice({Cause::resource_failed}).steps.empty());
}

TEST_F(Facts, AStartThatNoDecisionReachesIsAnOutage) {
    for (GroupStatus& group : status.groups) group.state = GroupState::online_pending;
    EXPECT_THAT(diagnosis().headline, StartsWith("changes are in progress; not online: broker"));
    status.warn(Cause::sync_blocked, "TCP is blocked.");
    EXPECT_THAT(diagnosis().headline, StartsWith("5 of 5 groups not online"));
    EXPECT_EQ(diagnosis().code, "sync-blocked");
    EXPECT_EQ(diagnosis().serving, false);
}

TEST_F(Facts, WaitingWritesComeBeforeTheLostFailover) {
    status.warn({.cause = Cause::storage_stalled, .group = "shop", .node = "beta", .fault = FaultKind::stalled});
    EXPECT_EQ(diagnosis().serving, true) << "beta is only the standby";
    lose_peer();
    status.warn({.cause = Cause::storage_stalled, .group = "shop", .node = "alpha", .fault = FaultKind::writes_suspended});
    EXPECT_THAT(diagnosis().headline, StartsWith("WRITES WAIT (shop: a mirror waits"));
    EXPECT_EQ(diagnosis().serving, false);
}

TEST_F(Facts, TheWinnerOfADiskMayBeTheNodeThatIsCutOff) {
    lose_peer();
    EXPECT_EQ(diagnosis().serving, true);
    status.facts.peer_writes_slot = true;
    EXPECT_EQ(diagnosis().serving, std::nullopt);
    status.warn(Cause::client_route, "The gateway does not respond.");
    EXPECT_THAT(diagnosis().headline, ::testing::EndsWith("is cut off from beta and from clients"));
    status.quorum.disk = "https://10.0.0.13:7781/office";
    EXPECT_EQ(diagnosis().serving, true);
}

TEST_F(Facts, GroupsWithoutAReportAreNoOutage) {
    for (GroupStatus& group : status.groups) {
        group.owner = NodeIndex::b;
        group.state = GroupState::unknown;
        for (ResourceStatus& resource : group.resources) resource.report.state = ResourceState::unknown;
    }
    status.warn(Cause::sync_blocked, "TCP is blocked.");
    EXPECT_THAT(diagnosis().headline, StartsWith("the state on beta is not known"));
    EXPECT_EQ(diagnosis().serving, std::nullopt);
    EXPECT_EQ(problems().size(), 1U);
}

TEST_F(Facts, AStandbyThatLosesContactKnowsOfNoOutage) {
    lose_peer();
    status.role = Role::seeking;
    status.permit = PermitSource::joined;
    for (GroupStatus& group : status.groups) {
        group.owner = NodeIndex::b;
        group.state = GroupState::unknown;
        for (ResourceStatus& resource : group.resources) resource.report.state = ResourceState::unknown;
    }
    EXPECT_THAT(diagnosis().headline, StartsWith("the state on beta is not known"));
    EXPECT_EQ(diagnosis().serving, std::nullopt);
    EXPECT_EQ(diagnosis().severity, Severity::error);

    status.groups[0].owner = NodeIndex::a;
    status.groups[0].state = GroupState::failed;
    EXPECT_EQ(diagnosis().serving, false) << "its own group has failed";

    status.groups[0] = status.groups[1];
    status.role = Role::alone;
    status.permit = PermitSource::alone;
    EXPECT_THAT(diagnosis().headline, StartsWith("5 of 5 groups not online"));
    EXPECT_EQ(diagnosis().serving, false) << "beta has lost the vote";
}

TEST_F(Facts, AfterAForcedQuorumNothingAdvisesToJustBringThePeerBack) {
    lose_peer();
    status.old_copies["shop-data"].node = NodeIndex::b;
    status.warn(Cause::quorum_forced, "Quorum was forced.", "Check the links first.");
    ASSERT_EQ(problems().size(), 1U);
    EXPECT_EQ(problems()[0].finding.next, "Check the links first.");
    EXPECT_TRUE(must_be_shown(problems()[0].finding));
}

TEST_F(Facts, AllOutdatedDataIsOneProblemWithOneCommand) {
    lose_peer();
    for (GroupStatus& group : status.groups) {
        status.old_copies[group.data[0].resource].node = NodeIndex::a;
        group.state = GroupState::offline;
    }
    EXPECT_EQ(problems()[0].groups.size(), 5U);
    EXPECT_THAT(problems()[0].finding.steps, ElementsAre(NextStep{"clusterctl online --alone", First::peer_lost}));
}

TEST_F(Facts, APauseThatKeepsAFailedGroupComesFirst) {
    status.nodes[1].paused = true;
    status.groups[0].state = GroupState::failed;
    status.groups[0].resources[0].report.state = ResourceState::failed;
    EXPECT_THAT(problems()[0].finding.steps, ElementsAre(NextStep{"clusterctl resume beta", First::work_done}));
}

TEST_F(Facts, OnlyALongAbsenceMentionsANewMachine) {
    lose_peer();
    EXPECT_THAT(problems()[0].finding.next, ::testing::Not(HasSubstr("replace-node")));
    status.nodes[1].links[0].last_heard_ms = 3'600'000;
    EXPECT_EQ(problems()[0].finding.steps.back(), (NextStep{"clusterctl replace-node beta", First::machine_replaced}));
}

}  // namespace
}  // namespace clusterd::facts_test
