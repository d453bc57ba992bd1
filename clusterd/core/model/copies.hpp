// The value types of replicated services (docs/internals/replication.md).
//
// A replicated resource runs a server on both nodes. Each server has its own copy of the data. The resource is "online" on the
// node whose server is the primary. A copy is current if the decision lists its id, and only a current copy is promoted.
#pragma once

#include "clusterd/core/model/ids.hpp"
#include "clusterd/core/model/time.hpp"

#include <map>
#include <optional>
#include <string>

namespace clusterd {

enum class ReplicationMode : std::uint8_t {
    sync,    // Commits wait for the replica until the replica is marked as outdated.
    strict,  // Commits always wait for the replica.
    async,   // Commits never wait, but clients are admitted only while the replica is at most `max_loss` behind.
};

struct ReplicationSpec {
    ReplicationMode mode = ReplicationMode::sync;
    Duration max_loss = std::chrono::seconds(2);
    bool accepts_loss = false;  // If no copy is current, the cluster chooses one without an operator.
    bool operator==(ReplicationSpec const&) const = default;
};

// A random number that is replaced whenever the copy may have lost data. 0 means that the copy has no id.
using CopyId = std::uint64_t;

// A place in the primary's log. Offsets can be compared only within one history.
struct LogPosition {
    std::string history;
    std::uint64_t offset = 0;
    bool reaches(LogPosition const& target) const { return history == target.history && offset >= target.offset; }
    bool operator==(LogPosition const&) const = default;
};

enum class CopyRole : std::uint8_t {
    unknown,     // The driver has not reported yet.
    stopped,     // No server runs.
    starting,    // The server runs, but does not answer yet.
    rebuilding,  // The data is being rewound or replaced.
    replica,     // The server is read-only.
    primary,
};

// What a driver knows about the copy on its node.
struct CopyState {
    CopyRole role = CopyRole::unknown;
    CopyId id = 0;
    bool has_data = false;  // It is false only if the directory is empty, or the server says that no user stored anything.
    LogPosition position;   // A primary has written the log up to here. A replica has safely received it up to here.
    std::uint16_t port = 0;
    std::string message;        // The progress of a start or rebuild, or the cause of a problem.
    bool cannot_start = false;  // The server is stopped, and its last start failed.

    bool following = false;      // The server is configured to replicate from the peer.
    bool streaming = false;      // It is connected to the peer, has finished any initial transfer, and receives the log.
    bool needs_rebuild = false;  // It cannot follow the peer, or cannot start, until its data is rewound or replaced.
    // Where the log ended when this server was demoted. It stays set until the server follows the peer or is promoted.
    std::optional<LogPosition> final_position;

    // On a primary: the offset that the peer's replica has confirmed. It is absent while that replica is not connected.
    std::optional<std::uint64_t> acknowledged;

    std::map<std::string, std::string> attributes;  // The peer's driver can read these.
    // From an agent that manages replication itself: changes for CopyRecord::properties. An empty value deletes an entry.
    std::map<std::string, std::string> properties;

    bool foreign = false;          // Something other than clusterd's server has written to the copy. See engine.hpp.
    bool foreign_server = false;   // A server that clusterd did not start is running on the copy.
    bool unverified = false;       // The copy was made in a way that can change values, and has not been compared since.
    bool commits_blocked = false;  // The primary's commits wait for a replica that is gone, and could not be released.
    bool takes_orders = false;     // Every driver sets it. A worker of version 0.7.0 gives no orders without it.
    std::string warning;           // Full sentences about a risk, with the next step. The server may still work.

    bool operator==(CopyState const&) const = default;
};

// Why the owner asks to mark the peer's copy as outdated.
enum class MarkCause : std::uint8_t { promotion, peer_lost, replica_disconnected, replica_behind, replica_changed, unconfirmed };

struct MarkRequest {
    std::string mark;  // A name that was never used before.
    MarkCause cause = MarkCause::promotion;
    bool operator==(MarkRequest const&) const = default;
};

// The replica with the id `replica` is current once it reaches `position`, provided that the mark is still `mark`.
struct SyncTarget {
    std::string mark;
    CopyId replica = 0;
    LogPosition position;
    bool operator==(SyncTarget const&) const = default;
};

// What a node reports about one replicated resource. The leader turns the requests into decisions (placement/copy_rules.hpp).
struct CopyReport {
    CopyState state;
    std::optional<MarkRequest> request;
    std::optional<SyncTarget> target;
    bool falls_short = false;  // This node was given the group, but its replica did not reach the old primary's final position.
    bool operator==(CopyReport const&) const = default;
};

// What the decision says about the two copies. The mark on an outdated copy is in Decision::old_copies, as it is for a mirror.
struct CopyRecord {
    std::array<CopyId, 2> ids{};    // The id with which each node's copy is current. It is 0 for a copy that is not current.
    std::array<bool, 2> missing{};  // The node last reported a different id, or none.
    NodeIndex last_primary = NodeIndex::a;
    std::optional<NodeIndex> kept;  // This node's copy may have data that exists nowhere else, so nothing may overwrite it.
    CopyId kept_id = 0;             // If it is not 0, the copy is kept only while it has this id.
    std::map<std::string, std::string> properties;  // Those of an agent that manages replication itself, or else copy_orders.hpp.

    bool is_current(NodeIndex node) const { return ids[at(node)] != 0 && !missing[at(node)]; }
    bool operator==(CopyRecord const&) const = default;
};

// What the driver of a replicated resource needs to know about the cluster.
struct CopyView {
    bool owner = false;             // The decision gives the group to this node.
    std::optional<CopyState> peer;  // It is absent unless the peer is joined and has reported.
    std::map<std::string, std::string> properties;
    bool operator==(CopyView const&) const = default;
};

}  // namespace clusterd
