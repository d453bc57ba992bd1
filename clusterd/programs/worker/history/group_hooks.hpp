// Runs a group's <hook> commands when this node's role for the group changes (core/placement/group_role.hpp).
//
// The hooks of one group run one at a time, in the order of the changes and then in the order of the file. They run in an agent
// host, and the core never hears of them, so a hook delays neither a heartbeat nor a failover. A role whose hooks have all run is
// noted in the run directory, so that a new worker does not repeat them.
#pragma once

#include "clusterd/adapters/hosts/hosts.hpp"
#include "clusterd/core/node/node.hpp"
#include "clusterd/core/placement/group_role.hpp"
#include "clusterd/programs/worker/history/event_recorder.hpp"

#include <deque>
#include <functional>
#include <map>
#include <string>
#include <tuple>

namespace clusterd {

class GroupHooks {
public:
    GroupHooks(Loop& loop, Node const& node, Hosts& hosts, EventRecorder& recorder, std::string const& run_dir);

    // Call this after the effects of each step.
    void after_step(Event const& event);
    // Runs the `shutdown` hooks, and calls `done` when no hook is left or the time for them is over.
    void shut_down(std::function<void()> done);
    void add_warnings(Status& status) const;

private:
    struct Job {
        HookEvent event = HookEvent::start;
        HookSpec hook;
        bool repeated = false;
    };
    struct Hooked {
        std::vector<HookSpec> hooks;
        GroupSpec const* group = nullptr;  // It is null if the group has left the configuration.
        GroupRole role = GroupRole::undecided;
        std::deque<Job> jobs;  // The first one is running if there is a ticket.
        std::uint64_t ticket = 0;
        Instant began = long_ago;
        Loop::HandlePtr overdue;
        Reason failure;  // Of a hook for the latest change.
    };

    void follow_configuration();
    void change_role(std::string const& name, Hooked& hooked, GroupRole role);
    void enqueue(std::string const& name, Hooked& hooked, HookEvent event);
    void run_next(std::string const& name, Hooked& hooked);
    void finish(Hosts::HookResult const& result);
    void finish_shutdown_if_idle();
    host::Hook request_for(std::string const& name, Job const& job) const;
    GroupRole noted_role(std::string const& name) const;
    void note_role(std::string const& name, GroupRole role) const;

    Loop& loop_;
    Node const& node_;
    Hosts& hosts_;
    EventRecorder& recorder_;
    std::string const directory_;
    ConfigPtr config_;
    std::map<std::string, Hooked> groups_;
    std::tuple<std::uint64_t, DecisionId, bool, bool> seen_;  // The facts from which the roles were last computed.
    bool shutting_down_ = false;
    std::function<void()> after_shutdown_;
    Loop::HandlePtr shutdown_limit_;
};

}  // namespace clusterd
