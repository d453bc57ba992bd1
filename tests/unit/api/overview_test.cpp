// On a terminal, status fits one screen.
#include "clusterd/programs/clusterctl/text/overview_text.hpp"

#include "clusterd/core/model/text.hpp"
#include "tests/unit/diagnosis/five_applications.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace clusterd::tool::overview_test {
namespace {

using ::testing::ContainsRegex;
using ::testing::HasSubstr;

class Overview : public ::testing::Test, protected FiveApplications {
protected:
    std::string screen(int width = 100) {
        std::string text = overview_text(judged(), {.terminal = true, .width = width, .height = 24}, 0);
        EXPECT_LT(split_lines(text).size(), 24U) << text;
        for (std::string_view const line : split_lines(text)) EXPECT_LE(columns_of(line), width) << line;
        return text;
    }
};

TEST_F(Overview, EachGroupHasALine) {
    EXPECT_THAT(screen(), ContainsRegex("wiki +online on alpha +automatic +at most 30 s of writes .* 192.168.100.200\n"));
    EXPECT_THAT(screen(50), ContainsRegex("wiki +online on alpha +automatic\n"));
}

TEST_F(Overview, OneCauseAppearsOnceButAPipeGetsEverything) {
    fill_standby_disk();
    EXPECT_EQ(std::ranges::count(screen(), '!'), 1);
    EXPECT_LT(screen().find("Free some space on beta"), screen().find("GROUP"));
    EXPECT_EQ(std::ranges::count(status_text(status, {}, 0), '!'), 16);
}

TEST_F(Overview, AStandbyWithoutTheVoteIsOneProblem) {
    status.facts.peer_reads_disk = false;
    EXPECT_THAT(screen(), HasSubstr("beta cannot use the quorum disk"));
    status.warn({.cause = Cause::standby_not_ready,
                 .message = "the quorum disk can't be used: no such device",
                 .node = "beta",
                 .fault = FaultKind::vote_unusable});
    EXPECT_EQ(std::ranges::count(screen(), '!'), 1);
    EXPECT_THAT(screen(), ContainsRegex("no such device.*manual failover only"));
}

TEST_F(Overview, AServiceThatFailsOnBothNodesHasNoGoodEvidence) {
    status.groups[0].trials.push_back({.outcome = "trial-passed"});
    EXPECT_THAT(screen(), HasSubstr("trial passed"));
    status.groups[0].resources[0].report.fault_follows = true;
    EXPECT_THAT(screen(), ContainsRegex("failover at risk +at most 30 s of writes +failed too"));
}

TEST_F(Overview, ManyProblemsStillFit) {
    for (int number = 0; number < 30; ++number) status.warn(Cause::hook_failing, "hook " + std::to_string(number));
    EXPECT_THAT(screen(), HasSubstr("More with --verbose: a hook failed."));
}

TEST_F(Overview, ALongNoteIsCountedAndNotCut) {
    status.groups[0].resources[0].report.message = std::string(150, 'x') + " " + std::string(90, 'y');
    EXPECT_THAT(screen(), HasSubstr("More with --verbose: 1 further entry."));
}

TEST_F(Overview, AWeakVoteComesWithItsRemedy) {
    use_router();
    EXPECT_THAT(screen(), ContainsRegex("manual failover only.*witness.*connect"));
}

}  // namespace
}  // namespace clusterd::tool::overview_test
