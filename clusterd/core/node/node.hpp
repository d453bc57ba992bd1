// A node: membership, arbitration, decisions, planning and its own resources put together. The one thing the shell, the
// simulator and the exhaustive test drive.
//
// Pure: no clock, no file, no thread, no randomness (tests/unit/core/purity_test.cpp reads the symbols). The caller owes: events with the time
// they happened, in that order; effects performed in the order returned; resume_state() written where a follower of this process
// will find it *before* the effects are performed.
#pragma once

#include "clusterd/core/membership/vote_memory.hpp"
#include "clusterd/core/model/events.hpp"
#include "clusterd/core/model/resume.hpp"
#include "clusterd/core/model/status.hpp"

#include <memory>

namespace clusterd {

class ClientReach;
struct ForecastInput;
struct RoleFacts;
class QuorumDiskView;

// What a node finds when it starts.
struct StartState {
    NodeIndex self = NodeIndex::a;
    Incarnation incarnation = 0;          // drawn by the shell; on resume the same as before
    ConfigPtr seed;                       // the file's configuration: counts only until a decision is known
    Terms terms;                          // from the state store
    DecisionPtr stored;                   // newest decision in the state store; its configuration counts
    StoreId store = 0;                    // the state store's own id
    Uuid cluster{};                       // the cluster the store belongs to; zero = none yet
    Uuid fresh_cluster{};                 // a random one, used only where a pair without quorum disk is formed
    std::optional<ResumeState> resume;    // set: go on as the same incarnation (see resume.hpp)
    bool stop_under_way = false;          // the guard's emergency stop, since before this process: something that was killed may still be there
    Instant permit_before = long_ago;     // of a worker before this one, under the same guard: until then what that one started may be there
    VoteMemory vote_memory = {};          // As last saved.
};

class Node {
public:
    Node(StartState start, Now now);
    ~Node();
    Node(Node&&) noexcept;
    Node& operator=(Node&&) noexcept;

    [[nodiscard]] Effects step(Now now, Event const& event);

    Instant next_wakeup() const;  // a Tick is owed then at the latest
    ResumeState resume_state() const;
    Status status(Now now) const;
    ForecastInput forecast_input(Now now) const;  // for "what would happen if" (forecast.hpp), of what this node knows now
    bool would_refuse(Now now, Command const& command) const;  // By the placement rules, as far as this node knows.
    Spec const& spec() const;      // of the configuration that counts now
    ConfigPtr config() const;
    Timing const& timing() const;  // in force; it differs from spec().timing while the timing changes
    DecisionPtr const& stored() const;  // the newest decision in this node's store; null = none
    RoleFacts role_facts() const;  // for hooks (placement/group_role.hpp); valid until the next step
    QuorumDiskView const& quorum_disk() const;
    ClientReach const& reach() const;
    Instant permit_end() const;    // long_ago: none
    bool idle() const;             // no resource does, or may do, anything here
    bool may_start() const;        // It has a permit, and decision() is committed in the current term.
    bool hears_peer() const;       // Its heartbeats arrive.
    bool has_leftovers() const;    // An emergency stop has killed everything, but something is still there.
    bool is_frozen(std::string const& group) const;
    StandbyPace pace_of_replica(std::string const& resource) const;
    bool abandons_storage(std::string const& group) const;  // It is ill here, and the peer's copy is to take over as it is.
    DecisionId stored_id() const;    // newest stored here
    DecisionId peer_newest() const;  // newest the peer had stored when it was last heard
    DecisionPtr decision() const;  // the newest this node acts on; null = none
    std::optional<DecisionId> base_of(DecisionId proposal) const;  // what that is built on; empty: this node doesn't propose it (any more)
    char const* broken_invariant() const;  // for the simulator (model/invariant.hpp); null: all hold

    struct Impl;  // node_impl.hpp; for the core's own files

private:
    std::unique_ptr<Impl> impl_;
};

}  // namespace clusterd
