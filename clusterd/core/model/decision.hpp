// The decision: one replicated document with everything the leader decided. Named by (term, index); immutable once made.
#pragma once

#include "clusterd/core/model/hold.hpp"
#include "clusterd/core/model/ids.hpp"
#include "clusterd/core/model/spec.hpp"
#include "clusterd/core/model/transition.hpp"

#include <set>

namespace clusterd {

// One failover counted against a group's limit.
struct LedgerEntry {
    std::int64_t wall_ms = 0;
    NodeIndex from = NodeIndex::a;
    std::string resource;  // whose failure it was
    bool operator==(LedgerEntry const&) const = default;
};

inline constexpr std::int64_t maintenance_without_end = INT64_MAX;
// A maintenance of this length keeps its group on its node, and so outlasts that node's absence. Earlier versions can store it.
inline constexpr std::int64_t persistent_maintenance_ms = 1000LL * 365 * 86'400'000;
inline bool is_persistent_maintenance(std::int64_t until) {
    return until >= persistent_maintenance_ms && until != maintenance_without_end;
}

struct GroupDecision {
    NodeIndex owner = NodeIndex::a;
    bool wanted_online = true;
    std::set<std::string> held_offline;       // resources an operator took offline; lasts over failovers
    std::optional<NodeIndex> draining_to;     // the owner takes the group offline; then this node becomes owner
    std::string cause;                        // why the last change was made, encoded: placement/group_cause.hpp
    bool away_by_failure = false;             // on this node only because the other failed: failback may bring it home
    std::optional<NodeIndex> drained_from;    // moved by `pause --drain`: `resume --failback` brings it home
    std::vector<LedgerEntry> failovers;       // within failover_period
    std::int64_t maintenance_until = 0;       // wall clock, ms: what fails is shown and left alone until then; 0 = no maintenance
    std::map<std::string, std::uint64_t> fail_orders;   // `fail R`: a counter per resource; the owner fails R when it rises
    std::map<std::string, std::uint64_t> reset_orders;  // `reset R`: likewise, forget failures
    std::set<std::string> on_probation = {};            // New resources that have not worked yet (probation.hpp).
    std::map<std::string, Hold> holds = {};             // By resource. They move with the group.
    std::optional<NodeIndex> held_replica = {};         // The standby, if its database server was stopped with systemctl.
    std::optional<NodeIndex> pinned_to = {};            // During an update, the only node whose programs fit the data.
    bool operator==(GroupDecision const&) const = default;
};

// Where the configuration that counts came from.
struct ConfigOrigin {
    std::uint64_t revision = 0;  // 0: the file of the first start; each one applied is one higher
    std::int64_t wall_ms = 0;    // when it was decided
    std::string user, reason;
    bool operator==(ConfigOrigin const&) const = default;
};

// `clusterctl apply --confirm`: the configuration before comes back unless an operator says in time that the new one is to stay.
struct Unconfirmed {
    std::int64_t until_wall_ms = 0;  // 0: nothing waits for a word
    std::int64_t for_ms = 0;
    std::string previous_xml;
    bool operator==(Unconfirmed const&) const = default;
};
// A mirrored disk's or replicated resource's copy on `node` lacks what the other node has written since (mirrors.hpp).
struct OldCopy {
    NodeIndex node = NodeIndex::a;
    std::int64_t since_wall_ms = 0;
    std::string mark;  // of each time that this was said: who withdraws it names it, and a later one stays
    bool operator==(OldCopy const&) const = default;
};

inline constexpr std::size_t longest_unconfirmed_xml = 128 << 10;  // bytes: it stands in the decision, whose area on the quorum disk is small

struct Decision {
    DecisionId id;
    Uuid cluster{};
    std::array<StoreId, 3> stores{};  // node a's, node b's, the quorum disk's; 0 = not yet seen
    std::map<std::string, GroupDecision> groups;
    // Resources that go offline, on whichever node, because a new configuration that drops or replaces them is about to be decided
    // (change.hpp). Of the leader that wrote it: another one knows nothing of that configuration and empties it.
    std::set<std::string> making_way;
    std::array<bool, 2> paused{};
    std::array<std::vector<std::int64_t>, 2> losses;  // wall clock, ms: when each node was lost without a word, within flap_window
    ConfigOrigin origin;
    Unconfirmed unconfirmed;
    std::map<std::string, OldCopy> old_copies;  // by DRBD's name, which outlives any change of the configuration, or by a replicated resource's name
    std::map<std::string, CopyRecord> copies;   // by a replicated resource's name
    Transition transition;
    StoreId watched_disk = 0;  // Set while the last node has the only vote: the disk that had the third (last_node.hpp).
    ConfigPtr config;  // on the wire and on disk by its hash
};
using DecisionPtr = std::shared_ptr<Decision const>;

// A node left cleanly and gave its vote back, or its data is outdated: the other one needs nobody to go on, and the first can't begin without it.
inline bool has_one_vote(Decision const& d) { return d.id.exists() && (d.stores[0] != 0) + (d.stores[1] != 0) + (d.stores[2] != 0) == 1; }

inline DecisionId id_of(DecisionPtr const& d) { return d ? d->id : DecisionId{}; }

}  // namespace clusterd
