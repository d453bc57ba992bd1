// Owns the heartbeat links. It passes each heartbeat to the core once, however many links deliver it, and measures the gaps between
// heartbeats and the rate of the peer's clock.
#pragma once

#include "clusterd/adapters/link/link.hpp"
#include "clusterd/adapters/metrics/counts.hpp"
#include "clusterd/core/node/node.hpp"
#include "clusterd/programs/worker/event_queue.hpp"
#include "clusterd/programs/worker/history/event_recorder.hpp"
#include "clusterd/programs/worker/peer/clock_rate.hpp"

#include <functional>
#include <string>
#include <vector>

namespace clusterd {

class Heartbeats {
public:
    struct Uses {
        Loop& loop;
        Node const& node;
        EventQueue& queue;
        EventRecorder& recorder;
        metrics::Counts& counts;
    };
    // `link_recovered` is called when a heartbeat arrives on a link that was silent for a while.
    Heartbeats(NodeIndex self, Key const& key, Uses uses, std::function<void()> link_recovered);

    void use_links(LinkSet const& set);
    Links& links() { return links_; }
    Links const& links() const { return links_; }
    std::string clock_rate_warning() const;  // Empty if the clocks run at nearly the same rate.

private:
    struct Arrival {
        Instant at = long_ago;
        bool announced_rest = false;
    };

    void received(Heartbeat const& heartbeat, int link);

    NodeIndex self_;
    Uses uses_;
    std::function<void()> link_recovered_;
    std::vector<Arrival> last_received_;  // By link.
    Echo newest_;                         // Of any link.
    ClockRate peer_clock_;
    Links links_;
};

}  // namespace clusterd
