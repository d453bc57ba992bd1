// The actions that make a machine a node or a witness. Only setup's helper offers them.
#pragma once

#include "clusterd/core/model/spec.hpp"
#include "clusterd/wire/actions/call.hpp"

namespace clusterd::procedures {

inline constexpr int link_port = 7780;
inline constexpr char const* configuration_directory = "/etc/clusterd/";
inline constexpr char const* configuration_path = "/etc/clusterd/cluster.xml";
inline constexpr char const* key_path = "/etc/clusterd/key";
inline constexpr char const* usual_state_directory = "/var/lib/clusterd";
inline constexpr char const* witness_directory = "/var/lib/clusterd-witness";
inline constexpr char const* daemon_unit = "clusterd.service";

// While a helper has a journal, it treats this much silence as a lost connection.
inline constexpr std::chrono::seconds helper_silence_limit{30};

// ---- Each of these is followed by its inverse, which the machine notes itself.

// Starts the witness if necessary, and adds a pair.
struct JoinWitness {
    static constexpr char const* name = "join_witness";
    struct Reply {
        std::string url, header, ca_certificate;
    };
    std::string address, cluster;
};

struct LeaveWitness {
    static constexpr char const* name = "leave_witness";
    using Reply = NoReply;
    std::string cluster;
    bool erase = false;  // Also removes the witness, unless it serves other pairs.
    bool keep_directory = false;
};

struct VotePlace {
    std::string path = {};
    WitnessSpec access = {};
};

// The reply is the new cluster's UUID.
struct InitVote {
    static constexpr char const* name = "init_vote";
    using Reply = std::string;
    VotePlace vote;
    std::string cluster;
    bool overwrite = false;
};

// Does nothing if the vote has another UUID.
struct EraseVote {
    static constexpr char const* name = "erase_vote";
    using Reply = NoReply;
    VotePlace vote;
    std::string uuid;
    bool remove_file = false;
};

// Fails if the machine has the state of a cluster.
struct ClaimState {
    static constexpr char const* name = "claim_state";
    using Reply = NoReply;
};

// Removes the state, drop-ins and address firewall of a stopped clusterd.
struct EraseState {
    static constexpr char const* name = "erase_state";
    using Reply = NoReply;
    bool keep_directory = false;
};

// Lifts the seals of the filesystems' mount points.
struct UnsealMountPoints {
    static constexpr char const* name = "unseal_mount_points";
    using Reply = NoReply;
    Texts except = {};
};

// ---- The steps note the inverses of these.

// Unless its unit is enabled by then, clusterd stops when the helper ends, even if the helper is killed.
struct StartDaemon {
    static constexpr char const* name = "start_daemon";
    using Reply = NoReply;
};

struct StopDaemon {
    static constexpr char const* name = "stop_daemon";
    using Reply = NoReply;
};

// An inverse that only a lone undo performs. It waits until the peer's helper must have ended, and fails if clusterd runs there.
struct AwaitPeerStop {
    static constexpr char const* name = "await_peer_stop";
    using Reply = NoReply;
    std::string address;
};

struct StartDrill {
    static constexpr char const* name = "start_drill";
    using Reply = NoReply;
    std::string group;
    bool hard = false;
};

struct StopDrill {
    static constexpr char const* name = "stop_drill";
    using Reply = NoReply;
};

// ---- These change nothing.

// The reply is the cluster's UUID.
struct ReadVote {
    static constexpr char const* name = "read_vote";
    using Reply = std::string;
    VotePlace vote;
};

// The first move of a drill.
struct DrillOutput {
    std::int64_t client_ms = -1;  // It is -1 if the group has no port that a client could test.
    std::int64_t timeline_ms = -1;
};

struct PollDrill {
    static constexpr char const* name = "poll_drill";
    struct Reply {
        std::optional<DrillOutput> result = {};
    };
};

// Makes the daemon compare the nodes now.
struct CompareNodes {
    static constexpr char const* name = "compare_nodes";
    using Reply = NoReply;
};

}  // namespace clusterd::procedures
