// Decides which servers a rollback hands back, and on which node (docs/internals/hand-back.md). Each node has one ledger. Pure.
#pragma once

#include "clusterd/core/model/decision.hpp"
#include "clusterd/core/model/status.hpp"
#include "clusterd/wire/adopted_server.hpp"

namespace clusterd::ops {

enum class HandBackTask : std::uint8_t {
    none,
    await_peer,  // Only the peer can tell which node had the server last.
    start,       // Start the server here, once the peer has confirmed that its own is stopped and disabled.
    enable,      // The server ran nowhere, but its unit was enabled.
    forget,
};

std::optional<ServerIdentity> server_identity_of(ResourceSpec const& resource);
bool is_same_server(ServerIdentity const& one, ServerIdentity const& another);
bool manages_server(Spec const& spec, ServerIdentity const& server);
// The nodes that run the server after a rollback. There is none if the cluster has not taken a running server.
std::vector<std::string> keepers_of(AdoptedServer const& server);
// Why the server must stay in the cluster for now, or an empty text.
std::string obstacle_to_hand_back(AdoptedServer const& server, Status const& status);

class AdoptionLedger {
public:
    AdoptionLedger(std::string node, std::vector<AdoptedServer> stored) : node_(std::move(node)), servers_(std::move(stored)) {}

    // Takes every decision on which this node acts.
    void follow(DecisionPtr const& decision);
    // Returns whether the event was about a server of the ledger.
    bool see(Event const& event);
    void take_from_peer(std::vector<AdoptedServer> servers);
    void peer_lost() { peer_is_heard_ = false; }

    HandBackTask task_for(AdoptedServer const& server) const;
    // This worker saw the cluster stop the server, and the peer had disabled its unit before.
    bool peer_has_vacated(AdoptedServer const& server) const;
    // What this node saw is valid only for the first attempt, because an operator may start the peer's server later.
    void attempt_failed(AdoptedServer const& server) { witnessed_.erase(server.resource); }

    std::vector<AdoptedServer> const& servers() const { return servers_; }
    AdoptedServer* find(ServerIdentity const& identity);
    void forget(ServerIdentity const& identity);

private:
    void begin_trial(Decision const& decision);
    // Returns whether the ledger still needs the server.
    bool advance(AdoptedServer& server, Decision const& decision);
    void merge_peer();
    AdoptedServer const* on_peer(AdoptedServer const& server) const;

    std::string node_;
    std::vector<AdoptedServer> servers_;
    std::vector<AdoptedServer> peer_servers_;
    bool peer_is_heard_ = false;
    DecisionPtr followed_;
    std::set<std::string> witnessed_;  // The resources whose stop and removal this worker saw within one term.
};

}  // namespace clusterd::ops
