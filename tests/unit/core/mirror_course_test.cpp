#include "clusterd/core/copies/mirror_course.hpp"

#include <gtest/gtest.h>

#include <set>

namespace clusterd::course_tests {
namespace {

using namespace std::chrono_literals;
using Acts = std::set<MirrorAct>;

MirrorSight mirrored_primary() {
    return {.is_primary = true, .has_disk = true, .has_current_disk = true, .is_connected = true, .is_mirrored = true};
}

MirrorSight suspended_primary() {
    return {.is_primary = true, .is_suspended = true, .has_disk = true, .has_current_disk = true};
}

struct Half {
    MirrorSteps step() { return course.next(now = now + 250ms, sight, facts); }
    Acts acts_within(Duration time) {
        Acts acts;
        for (Instant const end = now + time; now < end;) {
            MirrorSteps const steps = step();
            if (steps.act) acts.insert(*steps.act);
            has_marked |= steps.marks_peer;
            has_tested |= steps.tests_standby;
        }
        return acts;
    }

    MirrorSight sight = mirrored_primary();
    MirrorFacts facts{.is_committed = true, .is_owner = true, .has_peer = true, .suspect = 2s, .permit = 6s};
    MirrorCourse course = {};
    Instant now = {};
    bool has_marked = false, has_tested = false;
};

TEST(MirrorCourse, SuspendedWritesWaitForANewMark) {
    Half half{suspended_primary()};
    for (char const* const mark : {"earlier", ""}) {
        half.facts.peers_mark = mark;
        EXPECT_EQ(half.acts_within(1min), Acts{});
    }
    EXPECT_TRUE(half.has_marked);
    half.facts.peers_mark = "new";
    EXPECT_EQ(half.step().act, MirrorAct::resume);
}

TEST(MirrorCourse, AFormerOwnerIsReleasedOnlyWithoutUsers) {
    Half half{.facts = {.is_owner = true}};
    half.step();
    half.sight = suspended_primary();
    EXPECT_EQ(half.acts_within(1min), Acts{});
    half.facts.users_are_killed = true;
    EXPECT_EQ(half.acts_within(5s), Acts{MirrorAct::release_with_proof});
    half.facts.peers_mark = "it has written alone";
    EXPECT_EQ(half.acts_within(5s), Acts{MirrorAct::release});
}

TEST(MirrorCourse, AFrozenHalfIsDisconnectedAndNeitherResumedNorReleased) {
    Half half;
    half.facts.is_frozen = true;
    EXPECT_EQ(half.acts_within(5s), Acts{MirrorAct::disconnect});
    half.sight = suspended_primary();
    half.sight.stands_alone = half.facts.users_are_killed = true;
    half.facts.peers_mark = "new";
    EXPECT_EQ(half.acts_within(1min), Acts{});
    EXPECT_FALSE(half.has_marked);
}

MirrorSight primary_beside_failed_disk() {
    return {.is_primary = true, .has_disk = true, .has_current_disk = true, .is_connected = true};
}

TEST(MirrorCourse, OnlyHalvesThatWereMirroredUntilTheSuspensionGiveAProof) {
    Half unseen{suspended_primary(), {.is_owner = true, .users_are_killed = true}};
    EXPECT_EQ(unseen.acts_within(5s), Acts{MirrorAct::release});

    Half half{.facts = {.is_owner = true}};
    half.step();
    half.course.note_sight(primary_beside_failed_disk());
    half.sight = suspended_primary();
    half.facts.users_are_killed = true;
    EXPECT_EQ(half.acts_within(5s), Acts{MirrorAct::release});
}

TEST(MirrorCourse, APrimaryWithoutMirrorAndMarkIsSuspendedUntilItHasOne) {
    for (bool const gets_mark : {true, false}) {
        Half half;
        EXPECT_EQ(half.acts_within(1min), Acts{});
        half.sight = primary_beside_failed_disk();
        EXPECT_EQ(half.step().act, MirrorAct::suspend);
        half.sight.is_suspended = half.sight.is_suspended_by_keeper = true;
        EXPECT_TRUE(half.step().marks_peer);
        EXPECT_EQ(half.acts_within(1min), Acts{});
        if (gets_mark) half.facts.peers_mark = "new";
        half.sight.is_mirrored = !gets_mark;
        EXPECT_EQ(half.step().act, MirrorAct::resume);
        half.sight.is_suspended = half.sight.is_suspended_by_keeper = false;
        EXPECT_EQ(half.acts_within(1min), Acts{});
    }
}

TEST(MirrorCourse, AnOwnerWithoutQuorumIsSuspendedTooAndReleasedWithoutProof) {
    Half half{primary_beside_failed_disk(), {.is_owner = true}};
    EXPECT_EQ(half.step().act, MirrorAct::suspend);
    half.sight.is_suspended = half.facts.users_are_killed = true;
    EXPECT_EQ(half.acts_within(5s), Acts{MirrorAct::release});
}

TEST(MirrorCourse, AnAdministratorsSuspensionStaysAlsoWithoutThePeer) {
    Half half;
    half.sight.is_suspended = half.sight.is_suspended_by_user = true;
    EXPECT_EQ(half.acts_within(1min), Acts{});
    EXPECT_FALSE(half.has_marked);
    half.sight.is_connected = half.sight.is_mirrored = false;
    EXPECT_EQ(half.acts_within(1min), Acts{});
    EXPECT_TRUE(half.has_marked);
    half.facts.peers_mark = "new";
    EXPECT_EQ(half.acts_within(1min), Acts{});
    half.facts.users_are_killed = true;
    EXPECT_EQ(half.step().act, MirrorAct::release);
}

TEST(MirrorCourse, ANewKeeperEndsTheSuspensionOfItsPredecessor) {
    Half half;
    half.sight.is_suspended = half.sight.is_suspended_by_keeper = true;
    EXPECT_EQ(half.step().act, MirrorAct::resume);
}

TEST(MirrorCourse, ChangesAreDiscardedOnlyWithProofAndACommittedMark) {
    for (unsigned known = 0; known < 8; ++known) {
        Half half{{.has_disk = true, .stands_alone = true, .has_proof = (known & 1U) != 0},
                  {.is_committed = (known & 2U) != 0, .is_marked = (known & 4U) != 0, .has_peer = true}};
        EXPECT_EQ(half.acts_within(1min).contains(MirrorAct::discard), known == 7) << known;
    }
}

TEST(MirrorCourse, AFormerOwnerDoesNotWaitForDrbdToRefuseIt) {
    Half half{{.has_disk = true, .has_proof = true}, {.is_committed = true, .has_peer = true}};
    EXPECT_EQ(half.acts_within(1min), Acts{});
    half.facts.is_marked = true;
    EXPECT_EQ(half.step().act, MirrorAct::disconnect);
    half.sight.stands_alone = true;
    EXPECT_EQ(half.acts_within(3s), Acts{MirrorAct::discard});
    half.sight.stands_alone = false;
    EXPECT_EQ(half.acts_within(1min), Acts{});
}

TEST(MirrorCourse, OnlyASplitThatDrbdReportsAsksForAPerson) {
    Half half{{.has_disk = true, .stands_alone = true}, {.is_committed = true, .is_marked = true, .has_peer = true}};
    half.acts_within(2h);
    EXPECT_FALSE(half.course.is_split());
    EXPECT_EQ(half.acts_within(3s), Acts{MirrorAct::connect});
    half.sight.reports_split = true;
    EXPECT_EQ(half.acts_within(1min), Acts{MirrorAct::connect});
    EXPECT_TRUE(half.course.is_split());
    EXPECT_EQ(half.acts_within(10min), Acts{});
    half.sight = {.has_disk = true, .is_connected = true};
    half.step();
    EXPECT_FALSE(half.course.is_split());
}

TEST(MirrorCourse, EachMarkNeedsItsOwnLook) {
    Half half;
    for (char const* const mark : {"first", "second"}) {
        half.facts.peers_mark = mark;
        MirrorSteps const steps = half.step();
        EXPECT_EQ(steps.act, MirrorAct::look);
        EXPECT_EQ(steps.withdrawn_mark, "");
    }
    EXPECT_EQ(half.step().withdrawn_mark, "second");
}

TEST(MirrorCourse, ADisconnectionByHandIsMarkedAndLastsOnlyInMaintenance) {
    Half half{{.is_primary = true, .has_disk = true, .has_current_disk = true, .stands_alone = true}};
    half.facts.is_in_maintenance = true;
    EXPECT_EQ(half.step().act, MirrorAct::suspend);
    EXPECT_TRUE(half.step().marks_peer);  // Even if the suspension has failed.
    half.facts.peers_mark = "new";
    EXPECT_EQ(half.acts_within(1min), Acts{});
    half.facts.is_in_maintenance = false;
    EXPECT_EQ(half.acts_within(1s), Acts{MirrorAct::connect});
}

TEST(MirrorCourse, ASlowStandbyIsGivenUpAndRejoinsAfterATest) {
    Half half;
    half.sight.is_too_slow = true;
    EXPECT_EQ(half.step().act, MirrorAct::disconnect);
    half.sight = {.is_primary = true, .has_disk = true, .has_current_disk = true, .stands_alone = true};
    half.facts.peers_mark = "new";
    EXPECT_EQ(half.acts_within(29s), Acts{});
    EXPECT_FALSE(half.has_tested);
    EXPECT_EQ(half.acts_within(10min), Acts{});
    EXPECT_TRUE(half.has_tested);
    half.course.note_healthy_standby();
    EXPECT_EQ(half.acts_within(1s), Acts{MirrorAct::connect});
}

TEST(MirrorCourse, AFailedTestIsRepeatedSoonerThanAnUnansweredOne) {
    Half half;
    half.sight.waited = 6s;
    half.sight.is_standbys_fault = true;
    ASSERT_EQ(half.step().act, MirrorAct::disconnect);
    half.sight = {.is_primary = true, .has_disk = true, .has_current_disk = true, .stands_alone = true};
    half.facts.peers_mark = "new";
    auto const until_next_test = [&half] {
        Instant const began = half.now;
        while (!half.step().tests_standby && half.now < began + 1min) continue;
        return half.now - began;
    };
    EXPECT_EQ(until_next_test(), 30s);
    EXPECT_EQ(until_next_test(), 5s);
    half.course.note_failed_test(half.now);
    EXPECT_EQ(until_next_test(), 1s);
    EXPECT_EQ(until_next_test(), 5s);
}

TEST(MirrorCourse, AHungStandbyIsGivenUpUnlessTheOwnDiskIsSlowToo) {
    Half half;
    half.sight.waited = 6s;
    EXPECT_EQ(half.acts_within(1min), Acts{});
    half.sight.is_standbys_fault = true;
    EXPECT_EQ(half.step().act, MirrorAct::disconnect);
}

TEST(MirrorCourse, WritesDoNotWaitForAStandbyBehindASilentLink) {
    for (unsigned known = 0; known < 8; ++known) {
        Half half;
        half.facts.link_is_silent = (known & 1U) != 0;
        half.facts.is_committed = (known & 2U) != 0;
        half.sight.waited_for_any = (known & 4U) != 0 ? 1200ms : 800ms;
        EXPECT_EQ(half.acts_within(1min).contains(MirrorAct::disconnect), known == 7) << known;
        EXPECT_EQ(half.course.pace(), StandbyPace::normal) << "the standby's disk is not at fault";
    }
}

// One write follows another for 30 s.
bool costs_too_much(Duration on_owner, Duration on_standby) {
    StandbyCost cost;
    for (Duration time{}; time < 30s; time += 100ms) cost.sample(Instant{} + time, time % on_standby, time % on_standby < on_owner);
    return cost.is_too_high();
}

TEST(StandbyCost, OnlyAFarSlowerStandbyIsBlamed) {
    EXPECT_TRUE(costs_too_much(1ms, 1s));
    EXPECT_TRUE(costs_too_much(50ms, 3s));
    EXPECT_FALSE(costs_too_much(1ms, 400ms));
    EXPECT_FALSE(costs_too_much(1s, 3s));
    EXPECT_FALSE(costs_too_much(400ms, 800ms));
}

}  // namespace
}  // namespace clusterd::course_tests
