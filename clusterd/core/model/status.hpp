// What a node says of itself and its pair when asked: a copy, made from memory, whatever state anything is in.
// wire/ turns it into the JSON of the tool's contract. Fields the core can't know (link latencies, disk latency) the shell fills in.
#pragma once

#include "clusterd/core/model/events.hpp"
#include "clusterd/core/model/finding.hpp"
#include "clusterd/core/model/protection.hpp"

namespace clusterd {

enum class PermitSource : std::uint8_t { none, joined, alone };
enum class NodeState : std::uint8_t { up, seeking, down, paused, unknown };
enum class QuorumState : std::uint8_t { ok, slow, failed, uninitialised, none };
enum class GroupState : std::uint8_t { offline, online_pending, online, offline_pending, failed, partial_online, unknown };

struct LinkStatus {
    std::string address;  // that node's own address on the link
    bool up = false;
    std::int64_t last_heard_ms = -1;  // -1 = never
};
struct NodeStatus {
    std::string name;
    NodeState state = NodeState::unknown;
    Incarnation incarnation = 0;
    std::vector<LinkStatus> links;
    bool paused = false;
    bool leaving = false;
    bool flapping = false;  // lost so often that nothing fails back to it
    // What it says of itself, by heartbeat if it is the peer; -1: not heard, or nothing measured.
    Duration scheduling_delay{-1};  // how late its clusterd came to run, the worst of the last second
    Duration disk_latency{-1};      // its last cycle or read of the quorum disk
};
// One node's copy of a replicated resource.
struct CopyStatus {
    CopyState state;  // The role is `unknown` if the node does not report.
    bool current = false;
    bool kept = false;                   // It is preserved until an operator discards it.
    bool undecided = false;              // It has unknown data, and nothing is promoted until an operator chooses a copy.
    bool chosen = false;                 // An operator has chosen it, and it becomes current when its server has started.
    std::int64_t outdated_since_ms = 0;  // Wall clock. It is 0 if the copy is not marked.
    std::int64_t lag_bytes = -1;         // Of a replica, in the units of the server's log positions. It is -1 if not known.
};
struct ReplicationStatus {
    std::string group;
    ReplicationSpec spec;
    bool by_agent = false;  // An agent decides which copy may be promoted.
    std::optional<NodeIndex> last_primary;  // It is absent until a first copy is chosen.
    std::array<CopyStatus, 2> copies;
};
struct HoldStatus {
    enum class State : std::uint8_t { held, forgotten, interrupted };
    State state = State::held;
    std::int64_t since_wall_ms = 0;
    std::string unit = {};  // It is empty for a database.
    std::string disabled_on = {};
};
struct ResourceStatus {
    std::string name, type;
    ResourceReport report;
    std::int64_t stale_ms = 0;  // > 0: the owner hasn't been heard for so long
    std::optional<ResourceReport> on_standby;  // Of a resource that runs on both nodes, if the other node reports.
    std::vector<std::int64_t> restarts_until;  // wall clock, ms: until when each restart in the window counts, the oldest first
    bool held_offline = false;                 // An operator has taken it offline, or a resource that it depends on.
    std::string last_failure = {};             // The reason for the newest restart in the window.
    std::string address = {};                  // Of a floating address, as clients type it.
    std::optional<HoldStatus> hold = {};
};
struct GroupCheckStatus {
    std::string label, type;
    int weight = 0;
    std::array<std::optional<GroupCheckReport>, 2> nodes;  // It is absent for a node that does not report.
};
// The latest trial start of a resource on the standby.
struct TrialStatus {
    std::string resource = {};
    std::string outcome = {};  // One of the words in wire/trial.hpp.
    std::string message = {};
    std::string node = {};
    std::string at = {};  // RFC 3339
};
// The connections that a group's old owner still serves after a planned move.
struct FinishingStatus {
    NodeIndex node = NodeIndex::a;
    std::int64_t connections = 0;
    std::int64_t remaining_ms = 0;  // Then they are reset.
};
// A <data> directory, as the group's owner sees it. A number is -1 if it is not known.
struct DataStatus {
    std::string resource = {};
    std::string path = {};
    std::string storage = {};          // "copy", "mirror" or "shared"
    std::int64_t standby_age_ms = -1;  // What a failover would lose now. Only a copy has an age.
    std::int64_t total_bytes = -1;     // This and the next describe the filesystem that holds the data.
    std::int64_t free_bytes = -1;
};
// What happens to a group if its owner loses power now. diagnosis/failover_verdict.hpp has the words and the rules.
struct FailoverVerdict {
    std::string answer = {};  // It is empty if the daemon is too old to give one.
    std::string to = {};      // The standby.
    std::string loss = {};
    std::int64_t max_loss_ms = -1;  // It is -1 unless the loss has a limit in time.
    std::string code = {};          // This and the next two say why the answer is not "automatic".
    std::string reason = {};
    std::string next = {};
    std::vector<std::string> left_out = {};  // The part of the unprotected state that an administrator has accepted.
    std::vector<NextStep> steps = {};        // The commands of `next`.
    bool freezes = false;                    // An owner that loses its permit freezes the group, and does not kill it.
    bool operator==(FailoverVerdict const&) const = default;
};
struct GroupStatus {
    std::string name;
    GroupState state = GroupState::unknown;
    std::optional<NodeIndex> owner;
    std::optional<NodeIndex> draining_to;
    bool wanted_online = true;
    std::string cause;
    int failovers_in_window = 0, failover_limit = 0;
    std::vector<std::int64_t> failovers_until;  // likewise
    std::int64_t maintenance_until = 0;  // wall clock, ms; 0: none; maintenance_without_end
    Protection protection = Protection::permit;  // what keeps a node that lost it from writing to its disks
    bool shared_disk = false;                    // it has such disks
    std::vector<ResourceStatus> resources;
    std::string note = {};  // Full sentences on why the group does not fail over or fail back now, and when it will. Often empty.
    bool failover_backoff = false;  // Failovers beyond failover_limit are delayed, not forbidden.
    std::string with = {};
    std::vector<GroupCheckStatus> checks = {};
    std::vector<TrialStatus> trials = {};
    std::optional<FinishingStatus> finishing = {};
    std::vector<DataStatus> data = {};
    std::vector<std::string> left_out = {};  // The paths and databases that a failover leaves behind on purpose.
    FailoverVerdict failover = {};
};
struct QuorumStatus {
    std::string disk;
    QuorumState state = QuorumState::none;
    std::int64_t latency_ms = -1;
    std::string message;  // why, and which command to run
    std::array<std::optional<Slot>, 2> slots;  // as last read
    TiebreakerSpec tiebreaker;
    bool gateway_responds = false;
    // The next two are for the daemon's own checks of commands, and are not in the JSON.
    bool may_fence = false;     // This node is seeking, and becomes alone once the peer is confirmed to be off.
    bool peer_may_run = false;  // This node has a permit without the peer, but so may the peer.
};
enum class FenceState : std::uint8_t { unknown, ready, failed, fencing };  // ready: it answered when it was last tried
struct FenceStatus {
    std::string name;
    NodeIndex node = NodeIndex::a;  // that it can switch off; only the other node tries it
    FenceState state = FenceState::unknown;
    std::string message;
    std::int64_t looked_wall_ms = 0;
    bool operator==(FenceStatus const&) const = default;
};
enum class DiskFault : std::uint8_t {
    other,
    unreachable,  // It cannot be opened or read, or it does not respond.
    bad_slot,     // A slot fails authentication: it was written with another key, or it is damaged.
    no_vote,      // It works, but it is not the disk that the cluster decided on.
    refused,      // A witness responds, but one side does not accept the other's certificate or credentials.
};
// The evidence that the diagnosis needs in addition to the tables.
struct StatusFacts {
    bool known = false;             // False if the status came from a daemon that reports no facts.
    bool starting = false;          // The daemon started moments ago and has not lost a permit since.
    bool has_state = false;         // The state directory holds a decision.
    bool has_vote = false;          // That decision lists this node's state directory as a voter.
    bool vote_returned = false;     // This node left or is outdated, and the peer has the only vote.
    bool peer_has_state = false;    // This and the next are from the peer's heartbeats, and false while none arrive.
    bool peer_reads_disk = false;
    bool peer_rejected = false;     // Packets arrive from the peer's address, but none is a valid heartbeat.
    bool peer_writes_slot = false;  // The peer's slot on the quorum disk is changing now.
    bool peer_outlived_links = false;  // The slot kept changing after the last heartbeat, and was not seen to stop.
    bool disk_checked = true;          // False until the first request to the quorum disk has ended or timed out.
    bool disk_has_history = false;     // A slot on the quorum disk names a decision.
    DiskFault disk_fault = DiskFault::other;  // Why the quorum disk's state is `failed`.
    std::int64_t peer_slot_age_ms = -1;       // Time since the peer last wrote its slot; -1 if unknown.
    std::int64_t peer_stopped_wall_ms = 0;    // When the peer was stopped cleanly; 0 if it was not, or has run since.
    int port = 7780;                          // The port of the first link.
    std::string group_open_to_peer = {};      // This node is alone, and needs the third vote because of this group.
    bool operator==(StatusFacts const&) const = default;
};
struct Status {
    std::string cluster;
    NodeIndex self = NodeIndex::a;
    Role role = Role::seeking;
    ConfigOrigin origin;                // of the configuration that counts
    std::int64_t confirm_until = 0;     // wall clock, ms: it is taken back then, unless it is confirmed; 0: it stays
    DecisionId decision;  // newest committed that this node acts on
    Term term = 0;
    std::optional<NodeIndex> leader;
    PermitSource permit = PermitSource::none;
    std::int64_t permit_remaining_ms = 0;
    std::int64_t role_since_wall_ms = 0;  // since when it is joined, alone or seeking; 0: not known
    std::array<NodeStatus, 2> nodes;
    QuorumStatus quorum;
    std::vector<GroupStatus> groups;
    std::map<std::string, OldCopy> old_copies;  // of mirrored disks, as decided
    std::map<std::string, ReplicationStatus> replicated;  // by resource
    std::vector<FenceStatus> fences;
    std::vector<std::string> warnings;  // what is not as it should be, each with what to do next
    std::string watchdog_device;        // this machine's, which is armed; empty: none
    std::int64_t watchdog_ms = 0;       // it resets the machine so long after it is no longer fed
    std::int64_t worst_margin_ms = -1;  // the least that was left of a permit when it was renewed; -1 = none yet
    StatusFacts facts;
    std::vector<Finding> typed_warnings;  // The typed form of `warnings`. A warning that is missing here has the cause `other`.

    void warn(Cause cause, std::string message, Advice next = {}, std::string group = {}) {
        warn(advised({cause, std::move(message), {}, std::move(group)}, std::move(next)));
    }
    void warn(Finding finding) {
        typed_warnings.push_back(std::move(finding));
        warnings.push_back(typed_warnings.back().line());
    }
};

}  // namespace clusterd
