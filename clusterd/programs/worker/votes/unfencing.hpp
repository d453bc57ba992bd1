// Restores this node's access to shared storage (unfencing) through its own fence devices that cut only storage.
//
// Two rules limit when the agent's `on` action runs:
// * Nothing left from before a fencing may write again. So the storage resources here must be offline, or must all have been
//   started since they last were, under a permit that has not lapsed.
// * With fence_scsi, `on` also reserves the disk for registered nodes. So a peer that uses storage must be registered already.
#pragma once

#include "clusterd/core/model/events.hpp"
#include "clusterd/core/model/status.hpp"

#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

namespace clusterd {

class Unfencing {
public:
    struct Callbacks {
        std::function<void(effect::ResourceAction const&)> perform;  // Passes an action to the agent hosts.
        std::function<void(event::ResourceChanged const&)> refuse;   // Tells the core that a start has failed.
        std::function<void(Severity, Reason const&)> note;
        std::function<Status()> status;     // The core's current view of both nodes.
        std::function<void()> retry_later;  // Asks for a call of retry() in a few seconds.
    };
    Unfencing(NodeIndex self, Callbacks callbacks) : self_(self), callbacks_(std::move(callbacks)) {}

    void configure(Spec const& spec);
    // True if the action is a start that must wait. It is performed or refused later.
    bool holds_back(effect::ResourceAction const& action);
    // Must see every result from the agent hosts. True if it was the result of an unfencing.
    bool take(event::ResourceChanged const& result);
    void routine_check();
    void retry();
    // Drops the waiting starts. The core probes all resources again afterwards.
    void emergency_stop();
    std::string problem() const { return text_of(problem_); }  // Why the last unfencing failed, or empty.

private:
    enum class Use { unknown, offline, active };
    enum class Step { check_self, check_peer, unfence };
    bool any(Use use) const;
    bool may_lock_out_peer(Status const& status) const;
    void configure_devices(Spec const& spec);
    void observe(Use& use, ResourceState state);
    void advance(bool peer_is_registered = false);
    void begin(Step step);
    void end_step();
    void postpone(std::string const& reason);
    void finish(Reason const& failure);
    void release_starts(std::string const& refusal);

    NodeIndex self_;
    Callbacks callbacks_;
    std::vector<FenceSpec> devices_, peer_devices_;
    std::set<std::string> storage_;     // The resources that use shared storage, on either node.
    std::map<std::string, Use> users_;  // Those that can run here.
    std::set<std::string> guarded_;     // Those whose group waits for a fence. Only their starts are held back.
    bool no_leftovers_ = false;         // All that is active here was started since this node was last idle.
    bool registered_ = false;
    bool postponed_ = false;
    Step step_ = Step::unfence;
    std::vector<effect::ResourceAction> held_;
    std::set<std::string> pending_;  // The devices whose result is awaited.
    std::uint64_t round_ = 0;
    Reason failure_;  // Of the round in progress.
    Reason problem_;
};

}  // namespace clusterd
