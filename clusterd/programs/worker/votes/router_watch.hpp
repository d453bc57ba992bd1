// With a quorum disk, this tells the core if the default router has fallen silent together with the peer. The disk needs no
// network, so a node that is cut off would otherwise win it (protocol.md, "Who goes first").
#pragma once

#include "clusterd/adapters/link/pinger.hpp"
#include "clusterd/core/node/node.hpp"
#include "clusterd/programs/worker/event_queue.hpp"

#include <memory>

namespace clusterd {

class RouterWatch {
public:
    RouterWatch(Loop& loop, Node const& node, EventQueue& queue) : loop_(loop), node_(node), queue_(queue) {}

    void after_step(Instant now);

private:
    void test_router(Instant now);
    void ask_until(Instant end);
    void ping();
    void take_answer();
    void end_silence();

    Loop& loop_;
    Node const& node_;
    EventQueue& queue_;
    std::unique_ptr<Pinger> pinger_;
    bool is_joined_ = false;
    Instant tested_at_ = long_ago, pinged_at_ = long_ago, answered_at_ = long_ago;
    Loop::HandlePtr next_ping_;  // It is set while the core takes the router to be silent.
};

}  // namespace clusterd
