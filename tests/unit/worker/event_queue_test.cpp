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

}  // namespace
}  // namespace clusterd
