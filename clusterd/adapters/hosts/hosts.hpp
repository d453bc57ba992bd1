// The worker's side of the agent hosts: which resource lives in which host, what is asked of it, and what becomes of a host that
// hangs or dies.
//
// Called by the shell on the loop's thread; never blocks (starting and killing hosts waits for the guard on a thread of its own).
//   * Resource drivers run in host "drivers", checks in "checks", both of an isolated resource in "r-NAME".
//   * A group's own checks always run, in the host "group-checks". That host knows them as the checks of a resource with the group's name.
//   * Every ResourceAction but `prepare` is answered by exactly one ResourceChanged (or CopyCallEnded) of its number: also where its host dies, or is
//     killed because the action didn't return within its timeout + 1 s (state unknown: it is found out again by a probe).
//   * A host that ended is started again at once. What its drivers watched is probed again; a difference is told, unasked
//     (action 0). Checks go on.
//   * One that can't even be killed, since a driver in it waits in the kernel, is followed by another one all the same, unless it is a
//     resource's own. What is asked of the resource that hangs there is answered with unknown until that process has ended.
//   * A worker that follows a dead one meets running hosts: an action that is still under way there is awaited, its end told
//   unasked.
#pragma once

#include "clusterd/core/model/events.hpp"
#include "clusterd/platform/loop/loop.hpp"
#include "clusterd/wire/host_message.hpp"

#include <array>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

namespace clusterd {

class GuardClient;

class Hosts {
public:
    // `deliver` is called on the loop's thread, never from within a call of this class.
    Hosts(Loop& loop, GuardClient& guard, std::function<void(Event)> deliver);
    ~Hosts();

    // Once, before all else: whose claims on shared disks are made here.
    // Unless this worker has `resumed` the work of another one, the host "checks" starts only when a check is to run.
    void identify(NodeIndex self, Incarnation incarnation, bool resumed = true);
    // The configuration that counts now: starts the hosts it needs, tells them what changed, ends those that aren't needed.
    // Thousands of new resources are described to their hosts over several turns of the loop, each before its first action.
    void configure(std::shared_ptr<Spec const> const& spec);
    // From now on, addresses are renewed for a permit of this length, whatever a configuration says.
    void use_permit_length(Duration length);
    void configure(Spec const& spec) { configure(std::make_shared<Spec const>(spec)); }

    void perform(effect::ResourceAction const& action);
    void perform(effect::Checks const& checks);
    void perform(effect::ShowCopyView const& show);
    void perform(effect::Permit const& permit);  // announcements leave a host, and claims on disks are made, only before its end
    // Shows `request` to a replicated resource's driver until it is replaced, or withdrawn with an empty text (copy_upkeep.hpp).
    void request_of_server(std::string const& resource, std::string request);
    // Tells the neighbours again, so many times, where an address is that is online here.
    void announce(std::string const& resource, int times);
    // What the other node's interfaces say of an address means nothing to who asks ahead whether it is free.
    void peer_macs(std::vector<std::array<std::uint8_t, 6>> macs);
    // What keeps it from being started on this node: answered by `looked`, which is called on the loop's thread; maybe never, where the look hangs.
    void look(std::string const& resource, InspectionRequest request);
    void on_looked(std::function<void(std::string const& resource, Inspection found)> looked);
    // A driver has found its resource on this node although the cluster has not started it here.
    void on_stray(std::function<void(std::string const& resource, std::string const& message)> stray);
    // Tells of an event, in a host of its own, and again where that ends before it has answered `alerted` (empty: it got through).
    void alert(host::Alert alert);
    void alert_hangs(std::uint64_t ticket);  // it is given up, and its host killed
    void on_alerted(std::function<void(host::Alerted const&)> alerted);
    // Runs a hook in the host "hooks", and returns the ticket with which its end is reported. A hook is never sent twice.
    std::uint64_t run_hook(host::Hook hook);
    bool cancel_hook(std::uint64_t ticket);  // True if the hook had not been sent yet. Then it never runs, and its end is not reported.
    struct HookResult {
        std::uint64_t ticket = 0;
        std::string error;         // It is empty after a success.
        bool interrupted = false;  // Its host exited while the hook ran.
    };
    void on_hook_ended(std::function<void(HookResult const&)> ended);
    // Without the gate, only their lifetimes silence addresses here. Its absence must be told before an address is started.
    void set_gate(bool installed);

    void host_gone(std::string const& name);  // GuardEvent
    // An emergency stop kills the hosts. Unlike after a crash, the new hosts must start without a delay.
    void emergency_stopped();
    // No new host probes these by itself, because they are frozen. The core orders that when it has thawed them.
    void forget_states(std::vector<std::string> const& resources);

    struct HostState {
        std::string name;
        bool connected = false;
        int in_flight = 0;
        int kills = 0;  // by us, because something hung
        int ends = 0;   // by itself
        bool pausing = false;
    };
    std::vector<HostState> states() const;  // for status

private:
    struct Impl;
    std::shared_ptr<Impl> impl_;
};

}  // namespace clusterd
