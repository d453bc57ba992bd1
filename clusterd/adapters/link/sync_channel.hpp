// The sync channel: one ordered, sealed stream of messages between the two nodes, over whichever link works. Used by replica.cpp.
//
// The second node of the file connects, the first one listens on all its links. At most one session counts; a newer authentic one
// replaces it, since only a peer that gave the old one up makes a new one. Nothing is kept over a session's end: after `up`,
// nothing sent before is known to have arrived. Never blocks.
#pragma once

#include "clusterd/adapters/link/link_set.hpp"
#include "clusterd/core/model/events.hpp"
#include "clusterd/core/model/spec.hpp"
#include "clusterd/platform/loop/loop.hpp"
#include "clusterd/wire/key.hpp"

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

namespace clusterd {

struct SyncInfo {
    bool up = false;
    int link = -1;  // the session's; -1 without one
    Incarnation peer = 0;
    Instant since = long_ago;
    std::uint64_t sessions = 0;  // so far
    std::uint64_t refused = 0;   // connections that never got as far as that
    std::string problem;         // why there is no session: of the last attempt; empty with one
    std::uint64_t frames_sent = 0, frames_received = 0;
    // Set while sessions repeatedly stall just after their handshake although heartbeats arrive. Small packets pass and large ones
    // do not, which is the sign of an MTU mismatch.
    struct Stall {
        int link = 0;
        int mtu = 0;  // Of this node's route to the peer; 0 if unknown.
    };
    std::optional<Stall> stall;
};

class SyncChannel {
public:
    // None of them may destroy the channel.
    struct Callbacks {
        std::function<void(Incarnation peer)> up;
        std::function<void(std::string const& reason)> down;
        std::function<void(std::string_view frame)> message;
        std::function<void(Severity, Reason const&)> note;  // for the record; may be empty
        std::function<bool(int link)> link_up;            // which links work, for the choice; may be empty
        std::function<Instant(int link)> last_gap = {};  // Links::last_gap; may be empty
    };

    SyncChannel(Loop& loop, Spec const& spec, NodeIndex self, Incarnation incarnation, Key const& cluster_key, Callbacks callbacks);
    ~SyncChannel();
    SyncChannel(SyncChannel&&) noexcept;
    SyncChannel& operator=(SyncChannel&&) noexcept;

    // Queued in order. False: down, or this frame (over 8 MiB) or a peer that doesn't read made it go down.
    bool send(std::string_view frame);
    // A session on a link that is removed ends. Do not call this from a callback.
    void use_links(LinkSet const& set);
    void use_timing(Timing const& timing);  // for the sessions that begin from now on
    // Whether a TCP connection can be made over this link. If that is not known yet, a test begins: ask again later.
    // Only the node that connects can tell, so the first node always returns true.
    bool test_link(int link);
    // Call it for each heartbeat. A session whose link has lost them moves to one that still has them, without waiting for its timeout.
    void heard_peer();
    void use_keys(KeyRing const& cluster_keys);  // while the cluster's key is being changed there are two
    bool up() const;
    SyncInfo info() const;

private:
    struct Impl;
    std::unique_ptr<Impl> impl_;
};

}  // namespace clusterd
