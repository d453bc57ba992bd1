// The driver interface: how one type of resource is found out about, put online, taken offline and killed.
//
// Drivers run in an agent host (cluster-agent), never in the worker: they may block. A call that outlives its deadline gets its
// host killed and the resource's state found out again by probe(). One object per resource; its calls come one at a time, on
// any thread of the host; different resources' calls run at the same time.
// What a driver puts into the world it first names to the guard (GuardClient: spawn in the resource's cgroup, own_address), so
// that it can be ended when driver, host and worker are gone.
// docs/internals/adding-a-type.md shows how to add a type.
#pragma once

#include "clusterd/core/model/events.hpp"
#include "clusterd/core/model/report.hpp"
#include "clusterd/core/model/result.hpp"
#include "clusterd/core/model/spec.hpp"

#include <array>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

namespace clusterd {

class GuardClient;
class GuardEvents;

struct DriverOutcome {
    ResourceState state = ResourceState::unknown;  // online, offline, failed; unknown = could not be found out
    std::string message;                           // for people: what, where, what to do next
    bool restart_here = true;                      // false: starting it again on this node can't help
    std::string obstacle = {};                     // The agent host fills this in from Driver::obstacle() after an action.
    Intervention intervention = Intervention::none;  // Only with the state online.
    bool needs_repair = false;                       // A start has failed because the data is damaged, so no node can use it.
};

struct DriverContext {
    GuardClient& guard;
    GuardEvents& events;  // exits of the resource's processes (guard_events.hpp)
    // Tell the cluster, from any thread and at any time between start and stop, that the state changed by itself
    // (a process exited, an address was removed).
    std::function<void(DriverOutcome)> changed;
    // Does the permit hold at this moment? Asked before each announcement of an address; empty = no.
    std::function<bool()> may_announce = {};
    std::function<Instant()> permit_end = {};  // as far as it was told; empty = unknown
    std::function<std::vector<std::array<std::uint8_t, 6>>()> peer_macs = {};  // of the other node's interfaces, as far as told
    // Records an event of the kind `stray`, from any thread and at any time. The resource's state is not affected.
    std::function<void(std::string)> report_stray = {};
    // For replicated resources, from any thread: reports the server's state as read just after `sampled`, and reads the cluster's view.
    std::function<void(Instant sampled, CopyState const&)> copy_observed = {};
    std::function<CopyView()> copy_view = {};
    // Moves the deadline of the running action. Only call it after Driver::be_patient(true).
    std::function<void(Instant)> extend = {};
};

class Driver {
public:
    virtual ~Driver() = default;
    virtual DriverOutcome probe(Instant deadline) = 0;  // what is the state now? changes nothing; resumes watching if online
    virtual DriverOutcome start(Instant deadline) = 0;  // must end online or failed; starting what is online is success
    // As start(), but the unit stays stopped until an administrator starts it (core/model/hold.hpp).
    virtual DriverOutcome start_held(Instant /*deadline*/) { return {ResourceState::failed, "the resource cannot be held", false}; }
    virtual DriverOutcome stop(Instant deadline) = 0;   // must end offline, or failed/unknown if that can't be proven
    virtual DriverOutcome kill(Instant deadline) { return stop(deadline); }  // by force
    // The precondition that is missing on this node, for people: "smbd is not running; start it". Empty if there is none.
    // A resource with an obstacle waits instead of failing, so name only what comes from outside and can go away by itself.
    // It is called before start(), after probe() and after a failed start, and repeatedly during the wait. It changes nothing.
    virtual std::string obstacle(Instant /*deadline*/) { return {}; }
    // May be called ahead of start(), which waits for its end: finds out, or asks, what start() would otherwise lose time with. Changes nothing in the world.
    virtual void prepare(Instant /*deadline*/) {}
    // Tell the neighbours again, so many times, where an address is that is online here. Returns at once; never beside another call.
    virtual void announce(int /*times*/) {}
    // Attributes with OnChange::adjust_driver have changed. It may be called beside any other call, and returns at once.
    virtual void adjust(ResourceSpec const& /*resource*/) {}
    // Whether the next action may outlast its deadline, with DriverContext::extend.
    virtual void be_patient(bool /*patient*/) {}
    // Likewise: that patience lasts only while the resource uses the processor or a disk.
    virtual void demand_progress(bool /*is_demanded*/) {}
    // For replicated resources (replication/replicated_driver.hpp). Like probe(), it reports the server's state before it returns.
    virtual Result<Done> copy_call(ActionKind /*kind*/, Instant /*deadline*/) { return Error{"the resource is not replicated"}; }
};

using DriverPtr = std::unique_ptr<Driver>;
// Never null: config/ has already refused unknown types.
DriverPtr make_driver(ResourceSpec const& resource, DriverContext context);

}  // namespace clusterd
