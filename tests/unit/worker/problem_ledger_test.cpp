// Every problem in status has one event at its beginning and one at its end.
#include "clusterd/diagnosis/problem_ledger.hpp"

#include "clusterd/core/model/causes.hpp"
#include "clusterd/diagnosis/status.hpp"
#include "clusterd/wire/api.hpp"

#include <gtest/gtest.h>

namespace clusterd {
namespace {

class ProblemLedgerTest : public testing::Test {
protected:
    // The events while status shows these causes for so many seconds.
    std::string during(int seconds, std::vector<Cause> const& causes, Impact impact = Impact::at_risk) {
        std::string events;
        for (int second = 0; second < seconds; ++second) {
            Diagnosis diagnosis;
            diagnosis.impact = impact;
            diagnosis.severity = impact == Impact::groups_offline ? Severity::error : Severity::warning;
            for (Cause const cause : causes)
                diagnosis.findings.push_back(
                    {.cause = cause, .message = std::to_string(second), .severity = cause_info(cause).severity});
            now = now + std::chrono::seconds(1);
            for (ProblemChange const& change : ledger.update(now, diagnosis, of_peer))
                events += (change.ended ? "-" : "+") + std::string(spell(change.severity));
        }
        return events;
    }

    ProblemLedger ledger{std::chrono::seconds(3)};
    ProblemLedger::Open of_peer;
    Instant now;
};

TEST_F(ProblemLedgerTest, EveryCauseBeginsAndEndsOnce) {
    for (CauseInfo const& info : all_causes()) {
        std::string const begun = during(60, {info.cause});
        EXPECT_EQ(begun.rfind('+'), info.severity == Severity::info ? std::string::npos : 0) << info.code;
        EXPECT_EQ(during(60, {}), begun.empty() ? "" : "-" + begun.substr(1)) << info.code;
    }
}

TEST_F(ProblemLedgerTest, AMomentChangesNothing) {
    EXPECT_EQ(during(2, {Cause::link_down}), "");
    EXPECT_EQ(during(9, {}), "");
    EXPECT_EQ(during(9, {Cause::link_down}), "+warning");
    EXPECT_EQ(during(2, {}), "");
    EXPECT_EQ(during(9, {Cause::link_down}), "");
    EXPECT_EQ(during(9, {Cause::link_down, Cause::link_down}), "+warning") << "a second link";
}

TEST_F(ProblemLedgerTest, SeverityFollowsTheImpact) {
    EXPECT_EQ(during(9, {Cause::peer_down}, Impact::no_failover), "+error");
    EXPECT_EQ(during(9, {}), "-error");
    EXPECT_EQ(during(9, {Cause::link_down}), "+warning");
    EXPECT_EQ(during(9, {Cause::link_down}, Impact::groups_offline), "+error");
}

TEST_F(ProblemLedgerTest, ARebootIsQuietUnlessTheNodeStaysAway) {
    EXPECT_EQ(during(600, {Cause::peer_stopped, Cause::replica_not_current}, Impact::no_failover), "+info+info");
    EXPECT_EQ(during(600, {Cause::peer_stopped, Cause::replica_not_current}, Impact::no_failover), "+error+warning");
}

TEST_F(ProblemLedgerTest, ThePeersProblemIsTakenOverOnlyWhenThePeerIsLost) {
    of_peer[{"link-down", "", ""}] = Severity::warning;
    EXPECT_EQ(during(60, {Cause::link_down}), "");
    of_peer.clear();
    EXPECT_EQ(during(60, {Cause::link_down}), "+warning");
}

TEST_F(ProblemLedgerTest, ANewWorkerEndsItsPredecessorsProblems) {
    ledger.resume({"link-down", "", ""}, Severity::warning, now);
    ledger.resume({"peer-down", "", ""}, Severity::error, now);
    EXPECT_EQ(during(120, {Cause::link_down}), "-error");
}

}  // namespace
}  // namespace clusterd
