// Keeps the heartbeats and the sync channel on the links that the stored decision names, tests the links while they change, and
// exchanges with the peer what the leader must know before such a change (event::ChangeFacts).
#pragma once

#include "clusterd/adapters/link/replica.hpp"
#include "clusterd/programs/worker/peer/heartbeats.hpp"
#include "clusterd/programs/worker/peer/peer_messages.hpp"
#include "clusterd/programs/worker/permit/enforcement.hpp"

#include <optional>
#include <string>
#include <string_view>

namespace clusterd {

class LiveLinks {
public:
    struct Uses {
        Loop& loop;
        Node const& node;
        EventQueue& queue;
        EventRecorder& recorder;
        PeerMessages const& peer;
        Enforcement const& enforcement;
        Heartbeats& heartbeats;
        Replica& replica;
    };
    LiveLinks(NodeIndex self, std::string const& state_dir, Uses uses);

    void after_step();
    void peer_connected();
    void take_peer_facts(std::string_view words);

private:
    void load_renumbering();
    void end_renumbering_if_applied(Spec const& spec);
    void switch_links();
    void exchange_facts();
    std::vector<LinkEnds> links_working_here();

    NodeIndex self_;
    std::string renumbering_path_;
    Uses uses_;
    std::vector<LinkEnds> renumbered_;      // From `clusterctl renumber`, until a configuration has other links than before.
    std::vector<LinkEnds> links_at_start_;  // Of the stored configuration.
    DecisionPtr followed_;
    ConfigPtr followed_config_;
    LinkSet in_use_;
    // Facts are words, each with a space before and after it. The peer's are only searched, never parsed.
    std::optional<std::string> sent_, received_;
    event::ChangeFacts reported_;
    Loop::HandlePtr switch_timer_, test_timer_;
};

}  // namespace clusterd
