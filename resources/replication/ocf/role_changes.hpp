// The sequences of actions and notifications that start, promote, demote and stop the server of a promotable OCF agent.
//
// They follow Pacemaker's order, because the agents depend on it. Each function leaves the resulting role on the board.
// The calls must come one at a time.
#pragma once

#include "resources/replication/ocf/agent_actions.hpp"

namespace clusterd {

class RoleChanges {
public:
    RoleChanges(DriverContext context, AgentBoard& board, AgentActions& agent)
        : context_(std::move(context)), board_(board), agent_(agent) {}

    // Starts the server as a replica. It first cleans up after a server that has failed.
    Result<Done> start(Instant deadline);
    Result<Done> promote(Instant deadline);
    // The server is a replica afterwards, or stopped. `has_failed` means that the monitor has reported a failure.
    Result<Done> demote(bool has_failed, Instant deadline);
    Result<Done> stop(Instant deadline);
    // Kills the server's processes, and lets the agent clean up.
    Result<Done> kill(std::string const& cause, Instant deadline);

    // These tell the agent about the peer.
    void follow(Instant deadline);
    void unfollow(Instant deadline);
    void peer_has_stopped();
    void deliver_peer_notification();

    // The server is gone without a successful stop action.
    void note_death(std::string const& cause);

private:
    Result<Done> start_server(Instant deadline);
    bool recover_primary(Instant deadline);
    Result<Done> stop_server(OcfTransition const& transition, Instant deadline);
    Result<Done> await_peer_before_promotion(Instant deadline);
    OcfTransition promotion_transition();
    Result<Done> run_promote_action(OcfTransition const& transition, Instant deadline);
    AgentResult monitor_after_change(Instant deadline);
    void enter_role(CopyRole role, char const* demotion = nullptr);
    KeepWaiting serving_peer_until(Instant deadline);

    DriverContext const context_;
    AgentBoard& board_;
    AgentActions& agent_;
    bool has_followed_ = false;  // The peer has been the primary since this server started.
};

}  // namespace clusterd
