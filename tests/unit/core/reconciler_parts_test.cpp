// The classes that hold the reconciler's state, each without the reconciler.
#include "clusterd/core/reconciler/attempts.hpp"
#include "clusterd/core/reconciler/group_agenda.hpp"
#include "clusterd/core/reconciler/warm_state.hpp"

#include <gtest/gtest.h>

namespace clusterd {
namespace {

TEST(WarmStates, AFailedEarlyStartIsNotRepeatedDuringTheSameMove) {
    WarmState state;
    state.configure(true);
    state.group_is_arriving();
    EXPECT_TRUE(state.ahead());
    state.early_start_failed();
    state.group_is_arriving();
    EXPECT_TRUE(state.failed_ahead());
    state.follow_group();
    state.group_is_arriving();
    EXPECT_TRUE(state.ahead());
}

TEST(WarmStates, AnEarlyStartThatFailsAfterTheGroupHasArrivedIsExcusedOnce) {
    WarmState state;
    state.configure(true);
    state.group_is_arriving();
    state.start_ordered();
    state.follow_group();
    EXPECT_TRUE(state.take_failure());
    EXPECT_FALSE(state.take_failure());
}

TEST(WarmStates, AResourceThatIsNotWarmIsNeverAhead) {
    WarmState state;
    state.group_is_arriving();
    EXPECT_FALSE(state.ahead());
    EXPECT_STREQ(state.broken_invariant(), nullptr);
    state.early_start_failed();
    EXPECT_STRNE(state.broken_invariant(), nullptr);
}

TEST(StopAttempts, TheFirstKillFollowsAtOnceAndLaterOnesWait) {
    Instant const now{1000};
    Attempts attempts;
    attempts.stop_failed(now);
    EXPECT_TRUE(attempts.needs_kill());
    EXPECT_FALSE(attempts.unstoppable());
    EXPECT_EQ(attempts.not_before(), now);
    attempts.stop_failed(now);
    EXPECT_TRUE(attempts.unstoppable());
    EXPECT_EQ(attempts.not_before(), now + std::chrono::seconds(2));
}

TEST(GroupAgendas, AGroupIsDueWhenItsTimeHasComeOrWhileItIsWatched) {
    GroupAgenda agenda;
    agenda.reset(3);
    EXPECT_EQ(agenda.due(), (GroupAgenda::Places{0, 1, 2}));
    agenda.schedule(0, forever, Instant{20});
    agenda.set_watched(2, true);
    agenda.finish_round({});
    EXPECT_TRUE(agenda.wakeups().empty());
    agenda.begin_round(Instant{19});
    EXPECT_EQ(agenda.due(), GroupAgenda::Places{2});
    agenda.begin_round(Instant{20});
    EXPECT_EQ(agenda.due(), (GroupAgenda::Places{0, 2}));
}

}  // namespace
}  // namespace clusterd
