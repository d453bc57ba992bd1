// Keeps a node whose own storage is ill from blaming its peer (docs/internals/storage-faults.md).
//
// A fault that lasts blocks the resource, so the group moves as it does for any obstacle. Until then, this node's requests to mark
// the peer's copy are held back. That is as safe as a slow leader, because whatever needs the mark keeps waiting for it.
#pragma once

#include "clusterd/core/reconciler/reconciler.hpp"

namespace clusterd {

class StorageHealth {
public:
    StorageHealth(NodeIndex self, Reconciler& reconciler) : self_(self), reconciler_(reconciler) {}

    // `spec` must stay valid until the next call.
    void configure(Spec const& spec);
    void observe(event::StorageObserved const& observed);
    // Call it in each round. The functions below answer for that round.
    void advance(Now now, Rights const& rights, Decision const* decision);

    // Whether the request for this mark of a database may be reported.
    bool allows_mark(std::string const& group, std::string const& mark, Effects& out);
    // Returns true if it keeps the command, which then marks a copied directory. A repeated command replaces the earlier one.
    bool holds(Command const& command, Effects& out);
    std::vector<Command> release_commands(Effects& out);

    // The cluster itself delays the group's writes, so its checks say nothing about the application.
    void note_waiting_writes(std::string const& group, Instant now);
    // A fault that only the database's server knows of blocks its resource too. Call this before advance().
    void note_server_fault(Now now, std::string const& group, std::string const& resource, std::string const& obstacle);
    // Whether a recent test has found this node's storage quick. It orders the tests that it needs.
    bool is_quick(std::string const& group, Effects& out);

    [[nodiscard]] bool is_ill(std::string const& group) const;
    // The storage is stalled, but not yet for the group's timeout.
    [[nodiscard]] bool may_recover(std::string const& group) const;
    // The fault has lasted, and the peer's copy is to take over as it is.
    [[nodiscard]] bool is_abandoned(std::string const& group) const;
    // The resource whose abandoned storage has kept the group from stopping for too long, or the empty string.
    [[nodiscard]] std::string stuck_resource(std::string const& group) const;
    [[nodiscard]] bool anything_stuck() const;

private:
    struct HeldCommand {
        Command command;
        Instant first_given, last_given;
    };
    struct Watched {
        GroupSpec const* spec = nullptr;
        std::map<std::string, event::StorageObserved> resources;
        std::map<std::string, HeldCommand> commands;  // By resource.
        std::string mark;                             // The database's newest request, and its time.
        Instant mark_requested = long_ago;
        Instant speed_requested = long_ago, last_slow_test = long_ago, writes_waited = long_ago;

        event::StorageObserved worst;
        bool has_lasted = false;
        bool spares_peer = false;  // The peer's copy would be the better one if this node's storage were ill.
        Instant leaving_since = forever;
    };

    void weigh(Watched& group, Rights const& rights, Decision const& decision, GroupDecision const& placed) const;
    void tell_reconciler(Now now, Watched const& group, GroupDecision const& placed);
    bool peer_could_serve(GroupSpec const& group, Rights const& rights, Decision const& decision) const;
    bool may_mark(Watched const& group, Instant requested) const;
    Watched const* find(std::string const& group) const;

    NodeIndex self_;
    Reconciler& reconciler_;
    Spec const* spec_ = nullptr;
    Instant now_ = long_ago;
    std::map<std::string, Watched> groups_;
    std::map<std::string, std::string> server_faults_;  // By resource.
};

}  // namespace clusterd
