// A duty is a part of the worker that watches or serves the pair. all_duties.cpp lists them.
//
// Only the core decides who owns a group, but a duty can influence that: it may give orders, delay a start, and withhold an event
// from the core until a deadline (withheld_event.hpp).
//
// Everything runs on the loop's thread, which must not block: files, programs and long computations belong in a job (job.hpp).
// Regular work, and work that follows a change, is a task (scheduler.hpp).
// No function of DutyPost calls back before it returns.
#pragma once

#include "clusterd/adapters/api/access.hpp"
#include "clusterd/core/model/finding.hpp"
#include "clusterd/core/model/result.hpp"
#include "clusterd/core/model/status.hpp"
#include "clusterd/duties/job.hpp"
#include "clusterd/duties/scheduler.hpp"
#include "clusterd/duties/withheld_event.hpp"
#include "clusterd/platform/loop/loop.hpp"

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace clusterd {

class EventRecorder;
class GuardClient;
class Hosts;
class MachineChanges;
class Node;
struct Readinesses;

struct DutyRequest {
    std::string duty;
    std::string verb;
    std::string body = {};  // JSON. It may come from any user whom Duty::needs admits.
    std::string user = {};  // For the record. It is empty if another duty asks.
};

// Takes a JSON object, or an error for the user. Only the first call counts.
using DutyReply = std::function<void(Result<std::string>)>;

// A duty's connection to the rest of the worker and to the peer.
class DutyPost {
public:
    virtual ~DutyPost() = default;
    // Replaces this duty's findings. The peer shows them while it is connected. Repeating the same list costs little.
    // Both nodes show them to every user who may look, so their texts name the node instead of saying "this node".
    virtual void report(std::vector<Finding> findings) = 0;
    // False while the peer is disconnected, or runs a version without duties.
    virtual bool has_peer() const = 0;
    // Sends any bytes to the same duty on the peer, in order; without a peer they are dropped. Decisions use the same connection,
    // so send bulk data in pieces of about 64 KiB, and wait for acknowledgements.
    virtual void tell_peer(std::string_view payload) = 0;
    // Asks any duty on either node. `reply` is called once, with an error if the peer is lost or `patience` ends.
    virtual void ask(NodeIndex node, DutyRequest request, Duration patience, DutyReply reply) = 0;
    // The starts that no duty holds back any longer are performed soon.
    virtual void release_starts() = 0;
};

// The readiness checks of both nodes.
class Inspections {
public:
    virtual ~Inspections() = default;
    virtual MachineChanges& changes() = 0;
    virtual void look() = 0;  // This node inspects itself soon.
    virtual void look_on_both() = 0;
    virtual Readinesses both() const = 0;
};

struct DutyPaths {
    std::string state_dir, run_dir, key_file;
};

// A duty keeps a copy, not a reference. What the members refer to outlives the duty, as does its DutyPost.
struct DutyContext {
    NodeIndex self;
    Loop& loop;
    Node const& node;
    DutyPaths paths;
    EventRecorder& recorder;
    Hosts& hosts;
    GuardClient& guard;
    Inspections& standby;
    Jobs& jobs;
    Scheduler& scheduler;
    std::function<Status()> status;          // As the API shows it. Its cost grows with the number of resources.
    std::function<Readinesses()> readiness;  // As the API shows it.
    std::function<void(Event)> order;  // Passes an operator's order to the core. Duty::before may be called before it returns.
    std::function<void(effect::CommandUpdate const&)> tell;  // Reports on a command in place of the core.
    std::function<std::string()> key_file_text;              // What the key file should contain.
    bool is_system_service;                                  // See platform/os/own_service.hpp.
    std::function<bool(int)> link_is_up = {};                // Whether the link with this index delivers heartbeats.
};

class Duty {
public:
    virtual ~Duty() = default;
    // Called soon after the start, and soon after the configuration, the decision or DutyPost::has_peer has changed.
    // The decision may be null, and there may be 10,000 resources.
    virtual void follow() {}
    // A new session with the peer has begun, and the peer may have missed everything before it.
    virtual void peer_connected() {}
    virtual void from_peer(std::string_view /*payload*/) {}
    // Each event before the core gets it, and each effect before it is performed. These are on the path of a failover.
    virtual void see(Event const& /*event*/) {}
    virtual void before(Effect const& /*effect*/) {}
    // Each event is offered to the duties in their order, before anybody sees it.
    virtual void intercept(EventOffer& /*offer*/) {}
    // The duty reports the command's end itself, with DutyContext::tell.
    virtual bool withholds_update(effect::CommandUpdate const& /*update*/) { return false; }
    // Delays a start until DutyPost::release_starts. The duty must limit that time, because clients are waiting.
    virtual bool holds_back(effect::ResourceAction const& /*start*/) { return false; }
    // Whether it also gets the requests to `duty`, which a released version has as a duty of its own.
    virtual bool answers_for(std::string_view /*duty*/) const { return false; }
    // The role that a caller of the API needs. Without one, only duties may use the verb.
    virtual std::optional<api::Access> needs(std::string_view /*verb*/) const { return std::nullopt; }
    virtual void answer(DutyRequest const& request, DutyReply const& reply) {
        reply(Error{"unknown request '" + request.verb + "'"});
    }
    // Adds what is not a finding to this node's status.
    virtual void complete(Status& /*status*/) const {}
};

struct DutyEntry {
    std::string_view name;  // It is an interface between versions, and part of the API's path.
    std::unique_ptr<Duty> (*make)(DutyContext const& context, DutyPost& post);
};

std::vector<DutyEntry> all_duties();

}  // namespace clusterd
