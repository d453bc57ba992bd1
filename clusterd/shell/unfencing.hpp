// Restores this node's access to shared storage (unfencing) through its own fence devices that cut only storage.
//
// The agent's `on` action runs only while every resource that uses the storage is known to be offline here, so that nothing
// left from before a fencing can write again. It runs when that becomes true, at each routine check, and before the first start.
#pragma once

#include "clusterd/core/events.hpp"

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
        std::function<void(Severity, std::string const&)> note;
    };
    Unfencing(NodeIndex self, Callbacks callbacks) : self_(self), callbacks_(std::move(callbacks)) {}

    void configure(Spec const& spec);
    // True if the action is a start that must wait. It is performed or refused later.
    bool holds_back(effect::ResourceAction const& action);
    // Must see every result from the agent hosts. True if it was the result of an unfencing.
    bool take(event::ResourceChanged const& result);
    void routine_check();
    // Drops the waiting starts. The core probes all resources again afterwards.
    void emergency_stop();
    std::string const& problem() const { return problem_; }  // Why the last unfencing failed, or empty.

private:
    enum class Use { unknown, offline, active };
    bool any(Use use) const;
    void unfence_if_idle();
    void finish();
    void release_starts(std::string const& refusal);

    NodeIndex self_;
    Callbacks callbacks_;
    std::vector<FenceSpec> devices_;
    std::map<std::string, Use> users_;  // The resources that use shared storage.
    std::vector<effect::ResourceAction> held_;
    std::set<std::string> pending_;  // The devices whose result is awaited.
    std::uint64_t round_ = 0;
    std::string failure_;  // Of the round in progress.
    std::string problem_;
};

}  // namespace clusterd
