// Owns the quorum disk that the active configuration names, and the one that `clusterctl quorum replace` is preparing.
#pragma once

#include "clusterd/adapters/quorum/quorum.hpp"
#include "clusterd/core/node/node.hpp"
#include "clusterd/programs/worker/event_queue.hpp"
#include "clusterd/programs/worker/peer/peer_messages.hpp"
#include "clusterd/programs/worker/votes/next_disk.hpp"
#include "clusterd/programs/worker/votes/vote_memory_file.hpp"

#include <functional>
#include <memory>
#include <string>

namespace clusterd {

class QuorumAccess {
public:
    struct Uses {
        Loop& loop;
        Node const& node;
        EventQueue& queue;
        PeerMessages const& peer;
    };
    struct Callbacks {
        std::function<KeyRing const&()> keys;  // For the next disk. It is not called during construction.
        std::function<void()> next_disk_reported;
    };
    // A disk of another cluster than `cluster` is refused, unless that is zero.
    QuorumAccess(NodeIndex self, std::string state_dir, Uuid const& cluster, Uses uses, Callbacks callbacks);

    // Switches to the disk that the active configuration names. The previous disk may hang, so nothing waits for it: its open
    // requests fail after the current step.
    void configure(KeyRing const& keys);
    void use_keys(KeyRing const& keys, std::function<void(Result<Done>)> done);
    // Learns the cluster's identity from the decision, and saves what the core remembers about the disk.
    void after_step();
    void read(std::uint64_t id);
    // The peer has shown that it can read encrypted configurations.
    void encrypt();
    // Makes a test write if this node is joined and the disk seems to work. `done` is always called, possibly at once.
    void test_write(std::function<void()> done);

    QuorumDisk* disk() { return disk_.get(); }  // Null if the cluster has none.
    QuorumDisk const* disk() const { return disk_.get(); }
    NextDisk& next() { return next_; }

private:
    enum class Purpose { use, inspect };
    std::unique_ptr<QuorumDisk> open(QuorumPlace const& place, KeyRing const& keys, Purpose purpose);
    void take(Event event);

    NodeIndex self_;
    std::string state_dir_;
    Uuid cluster_;
    Uses uses_;
    Callbacks callbacks_;
    QuorumPlace place_;
    bool encrypts_ = false;
    Duration permit_;  // When the disk was opened.
    std::unique_ptr<QuorumDisk> disk_;
    NextDisk next_;
    VoteMemoryFile memory_file_;
    Loop::HandlePtr test_timeout_;
};

}  // namespace clusterd
