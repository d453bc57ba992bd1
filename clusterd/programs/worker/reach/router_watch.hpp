// Pings the default router, and tells the core if it has fallen silent together with the peer. The third vote may not need the
// clients' network, so a node that is cut off could otherwise win it (protocol.md, "Who goes first").
#pragma once

#include "clusterd/adapters/link/pinger.hpp"
#include "clusterd/core/node/node.hpp"
#include "clusterd/programs/worker/event_queue.hpp"

#include <memory>

namespace clusterd {

class RouterWatch {
public:
    RouterWatch(Loop& loop, Node const& node, EventQueue& queue) : loop_(loop), node_(node), queue_(queue) {}

    bool decides_who_goes_first() const;
    void note_joined();
    void note_parted(Instant now);

    void begin_round(Instant now);
    void end_round(event::ReachObserved& round);

private:
    void find_router(Instant now);
    void ask_until(Instant end);
    void ping();
    void take_answer();
    void end_silence();

    Loop& loop_;
    Node const& node_;
    EventQueue& queue_;
    std::unique_ptr<Pinger> pinger_;
    std::pair<std::string, std::string> router_;  // Its interface and address.
    bool is_another_router_ = false, has_answered_in_round_ = false;
    bool is_prompt_ = false;  // As the peer was last told.
    Instant searched_at_ = long_ago, pinged_at_ = long_ago, answered_promptly_at_ = long_ago;
    Loop::HandlePtr next_ping_;  // It is set while the core takes the router to be silent.
};

}  // namespace clusterd
