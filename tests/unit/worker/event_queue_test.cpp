// Steps of the core never overlap, and events keep their order.
#include "clusterd/programs/worker/event_queue.hpp"

#include "clusterd/platform/loop/loop_asio.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

namespace clusterd {
namespace {

class EventQueueTest : public testing::Test {
protected:
    // A step for the event "first" dispatches another event, as an effect may.
    void step(Event const& event) {
        auto const* const named = std::get_if<event::CommandAbandoned>(&event);
        std::string const name = named != nullptr ? named->id : "tick";
        trace.push_back("begin " + name);
        if (name == "first") queue.dispatch(event::CommandAbandoned{"second"});
        trace.push_back("end " + name);
    }

    std::unique_ptr<AsioLoop> loop = make_loop();
    std::vector<std::string> trace;
    EventQueue queue{*loop,
                     {.step = [this](Event const& event) { step(event); },
                      .next_wakeup = [] { return forever; },
                      .timer_delayed = [](Duration) {}}};
};

TEST_F(EventQueueTest, AnEventThatAStepCausesWaitsForTheEndOfThatStep) {
    queue.start();
    queue.dispatch(event::CommandAbandoned{"first"});
    EXPECT_THAT(trace, testing::ElementsAre("begin tick", "end tick", "begin first", "end first", "begin second", "end second"));
}

TEST_F(EventQueueTest, NoStepRunsBeforeTheStart) {
    queue.dispatch(event::CommandAbandoned{"early"});
    EXPECT_THAT(trace, testing::IsEmpty());
    queue.start();
    EXPECT_THAT(trace, testing::ElementsAre("begin early", "end early", "begin tick", "end tick"));
}

// Its timers never fire, as when each heartbeat of the peer arrives just before the next deadline.
struct LoopWithoutTimers : Loop {
    HandlePtr on_readable(int, std::function<void()>) override { return {}; }
    HandlePtr on_writable(int, std::function<void()>) override { return {}; }
    HandlePtr at(Instant, std::function<void()>) override { return std::make_unique<Handle>(); }
    void post(std::function<void()>) override {}
    Now now() const override { return time; }
    Now time;
};

TEST(SchedulingDelay, APauseIsReportedOnceAlthoughNoTimerFires) {
    LoopWithoutTimers loop;
    std::vector<std::uint32_t> delays;
    auto const step = [&delays](Event const& event) {
        if (auto const* measured = std::get_if<event::Measured>(&event)) delays.push_back(measured->scheduling_delay_us / 1000);
    };
    EventQueue queue(loop, {.step = step, .next_wakeup = [] { return forever; }, .timer_delayed = [](Duration) {}});
    queue.start();
    for (int const pause : {2900, 500, 500, 500, 500}) {
        loop.time.mono = loop.time.mono + std::chrono::milliseconds(pause);
        queue.dispatch(event::CommandAbandoned{"any"});
    }
    EXPECT_THAT(delays, testing::ElementsAre(0, 2000, 0));
}

}  // namespace
}  // namespace clusterd
