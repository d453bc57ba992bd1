// A directory that clusterd copies to the standby, with the steps of its driver and of the duty that copies it.
//
// What must hold: a node starts on a copy that lacks writes only after a failover, and then lacks at most `max_loss` of them.
#pragma once

#include "clusterd/simulation/cluster.hpp"

namespace clusterd::sim {

class CopiedFiles {
public:
    static constexpr Ns max_loss = 2000 * ms;

    CopiedFiles(Cluster& cluster, std::string name);

    enum class Progress : std::uint8_t { done, waiting, overdue };
    // The work that the driver must complete before a start, a stop or a kill can succeed.
    Progress before(NodeIndex node, effect::ResourceAction const& action);
    void emergency_stop(NodeIndex node) { sides_[at(node)] = {.copy = sides_[at(node)].copy}; }
    void accept_loss() { loss_is_accepted_ = true; }
    [[nodiscard]] bool has_every_write(NodeIndex node) const { return sides_[at(node)].copy == newest_; }
    [[nodiscard]] std::uint64_t writes() const { return writes_; }

    Ns cut_until = 0;  // No copy arrives before this time.

private:
    struct Side {
        std::uint64_t copy = 0;  // The number of the last write that this node has.
        bool in_use = false;     // From the beginning of a start until the end of a stop.
        bool stopping = false;
        std::string request = {};  // The command that marks the peer's copy.
        Ns repeat_request_at = 0;
        std::uint64_t action = 0;
        Ns action_ends = 0;
    };

    void tick();
    void write(NodeIndex node);
    bool send(NodeIndex node);
    [[nodiscard]] bool sends_while_offline(NodeIndex node) const;
    bool mark_peer(NodeIndex node);
    void continue_from(NodeIndex node);
    void order(NodeIndex node, Command command);
    [[nodiscard]] bool is_abandoned(NodeIndex node) const;
    [[nodiscard]] bool are_connected() const;

    Cluster& cluster_;
    std::string name_;
    Random random_{5801};  // What else is drawn stays what it was.
    std::array<Side, 2> sides_;
    std::uint64_t writes_ = 0;
    std::uint64_t newest_ = 0;  // The last write that has not been lost.
    std::uint64_t orders_ = 0;
    Ns first_unsent_at_ = never;
    Ns last_write_at_ = 0;
    bool stopped_cleanly_ = true;
    bool loss_is_accepted_ = false;
};

}  // namespace clusterd::sim
