// The checks before and after a planned move.
#include "clusterd/features/update/model/evidence.hpp"

#include "clusterd/core/model/cause.hpp"
#include "clusterd/features/update/model/proof.hpp"
#include "model_pair.hpp"

namespace clusterd::ops {
namespace {

class Precautions : public ::testing::Test, public ModelPair {
protected:
    Evidence before_move() { return weigh_evidence(view(0), {arrival_of(view(0), {"web"}, "beta")}); }
    ResourceReport& app() { return web().resources[0].report; }
    Proof begin_proof(std::size_t checks) {
        spec.groups[0].resources[0].type = "process";
        spec.groups[0].resources[0].health.resize(checks);
        return {view(0), "alpha", {"app"}};
    }
    Proof::Verdict after(int seconds, Proof& proof) {
        now.mono = now.mono + std::chrono::seconds(seconds);
        return proof.judge(view(0));
    }
};

TEST_F(Precautions, OnlyADefiniteFailureOfARunningResourceCancelsAMove) {
    readiness.lacks = {{.message = "the unit is enabled", .resource = "app"},
                       {.message = "the third vote is unusable", .definite = true},
                       {.message = "it belongs to another group", .resource = "other", .definite = true}};
    EXPECT_FALSE(before_move().refusal());
    EXPECT_EQ(before_move().warnings().size(), 1U);
    readiness.lacks[0].definite = true;
    EXPECT_TRUE(before_move().refusal());
    app().state = ResourceState::failed;
    EXPECT_FALSE(before_move().refusal());
}

TEST_F(Precautions, OlderFilesAndARouteThatBothNodesLackOnlyWarn) {
    spec.groups[0].resources[0].traits.floating_address = true;
    readiness.lacks = {{.cause = Cause::client_route, .message = "There is no default route.", .definite = true}};
    status.warn(Cause::files_behind, "beta keeps older files", "", "web");
    EXPECT_FALSE(before_move().refusal());
    EXPECT_EQ(before_move().warnings().size(), 2U);
}

TEST_F(Precautions, WhatAMoveWouldEmptyCancelsItButNoRestart) {
    status.warn(Cause::database_at_risk, "A move empties these unlogged tables: cart", "", "web");
    EXPECT_FALSE(before_move().refusal());
    status.typed_warnings.back().definite = true;
    EXPECT_TRUE(before_move().refusal());
    EXPECT_FALSE(weigh_evidence(view(0), {{.node = "alpha", .groups = {"web"}}}).refusal());
}

TEST_F(Precautions, AConflictOfFilesDoesNotStopAnUpdate) {
    readiness.lacks = {{.cause = Cause::files_conflict, .message = "a file differs", .resource = "app", .hinders = NodeIndex::b}};
    ASSERT_EQ(begin("update"), "");
    run();
    EXPECT_EQ(record().state, State::done);
}

TEST_F(Precautions, ADefiniteFailureStopsAnUpdateBeforeTheDrainUnlessItIsForced) {
    readiness.lacks = {{.message = "a program is missing", .resource = "app", .definite = true}};
    begin("update");
    run();
    EXPECT_THAT(record().message, ::testing::HasSubstr("a program is missing"));
    EXPECT_THAT(acts, ::testing::ElementsAre("fetch beta"));
    begin("update", {.force = true});
    run();
    EXPECT_EQ(record().state, State::done);
}

TEST_F(Precautions, ARestartBetweenTwoLooksFailsTheProof) {
    Proof proof = begin_proof(0);
    EXPECT_FALSE(after(2, proof).is_final);
    ++app().since_wall_ms;
    EXPECT_TRUE(after(1, proof).failure);
}

TEST_F(Precautions, TheProofWaitsForTheHealthChecks) {
    Proof proof = begin_proof(1);
    app().health = Health::degraded;
    EXPECT_FALSE(after(30, proof).is_final);
    app().health = Health::ok;
    EXPECT_TRUE(after(0, proof).is_final && !after(0, proof).failure);
}

TEST_F(Precautions, ADegradedServerThatWorksEndsTheProofButIsNotCalledHealthy) {
    Proof proof = begin_proof(1);
    app().health = Health::degraded;
    EXPECT_FALSE(after(20, proof).is_final);
    proof.accept_degraded("app", now.mono);
    EXPECT_FALSE(after(0, proof).is_final);
    Proof::Verdict const verdict = after(1, proof);
    EXPECT_TRUE(verdict.is_final && !verdict.failure);
    EXPECT_EQ(remark_on_slow_checks(verdict, std::chrono::seconds(20)), ". 20 s after its start, its health was not confirmed");
    app().health = Health::ok;
    EXPECT_THAT(remark_on_slow_checks(after(0, proof), std::chrono::seconds(20)), ::testing::HasSubstr("passed only 20 s"));
}

TEST_F(Precautions, AFailingCheckIsNeverAcceptedAndFailsTheProofIfItLasts) {
    Proof proof = begin_proof(1);
    proof.accept_degraded("app", now.mono);
    app().health = Health::failed;
    EXPECT_FALSE(after(20, proof).is_final);
    EXPECT_FALSE(after(29, proof).failure);
    app().health = Health::ok;
    EXPECT_TRUE(after(0, proof).is_final);
    app().health = Health::failed;
    EXPECT_FALSE(after(5, proof).failure);
    EXPECT_THAT(text_of(after(30, proof).failure), ::testing::HasSubstr("has been failing for 30 s"));
}

TEST_F(Precautions, NeitherAnUnknownResultNorAGroupThatLeftConfirmsTheChecks) {
    Proof proof = begin_proof(1);
    app().health = Health::unknown;
    EXPECT_TRUE(after(20, proof).is_final);
    EXPECT_EQ(after(0, proof).unconfirmed, 1U);
    app().health = Health::degraded;
    web().draining_to = NodeIndex::b;
    EXPECT_TRUE(after(0, proof).is_final);
    EXPECT_EQ(after(0, proof).unconfirmed, 1U);
}

TEST_F(Precautions, AFailoverFailsTheProofButAnotherMoveDoesNot) {
    Proof proof = begin_proof(0);
    web().draining_to = NodeIndex::b;
    EXPECT_FALSE(after(1, proof).failure);
    ++web().failovers_in_window;
    EXPECT_TRUE(after(0, proof).failure);
}

}  // namespace
}  // namespace clusterd::ops
