// What can happen to a node, and what it may want done: the whole contract between the core and its shell.
//
//   Effects Node::step(Now, Event)       pure; the shell performs the effects in order and reports each result as an event.
//
// The order contract is etcd's: what must be durable first is an effect of its own (Persist), and the core goes on only at the
// event Persisted. At most one DiskCycle or DiskRead, and one DiskStoreDecision or DiskLoadDecisions of each kind, is under
// way; the shell does them one after another, in the order asked.
#pragma once

#include "clusterd/core/model/decision.hpp"
#include "clusterd/core/model/event_kind.hpp"
#include "clusterd/core/model/heartbeat.hpp"
#include "clusterd/core/model/reason.hpp"
#include "clusterd/core/model/report.hpp"
#include "clusterd/core/model/storage_fault.hpp"

#include <string>
#include <variant>
#include <vector>

namespace clusterd {

// ---- operators' commands -------------------------------------------------------------------------------------------------

enum class Verb : std::uint8_t { online, offline, move, fail, reset, pause, resume, apply, maintenance, confirm, outdate, accept_loss, discard, use, rebuild, verify, hold };
constexpr bool is_copy_verb(Verb verb) { return verb >= Verb::accept_loss && verb <= Verb::verify; }

struct Command {
    std::string id;      // unique; drawn by the API
    Verb verb = Verb::online;
    std::string target;  // a group, resource or node
    std::string to;      // move: a node; empty = the other one. outdate: the node whose copy of the mirror `target` is old; or, not `on`, the mark that is withdrawn
    bool drain = false;
    bool failback = false;
    std::string user;    // who asked, for the record
    ConfigPtr config = {};  // apply: what is to count; null: it came from the peer and can't be read here
    bool on = true;         // maintenance, outdate: begins; false: ends
    std::int64_t for_ms = 0;  // maintenance: for so long; 0 = until it is ended
    Hash base{};            // apply: the configuration it was compared with when the operator agreed; zero: whichever
    std::int64_t confirm_ms = 0;  // apply: the configuration before comes back after that, unless it is confirmed; 0 = it stays
    std::string reason = {};  // the operator's own words, for the record; may be empty
    bool force = false;       // A command that moves groups: it is not cancelled for a failure that is known on the target.
    bool prove = false;       // online: the worker reports success only if the services stay up. It is not sent anywhere.
    bool briefly = false;     // hold: it is the first half of a restart.
    bool moves_groups() const { return verb == Verb::move || drain || failback; }
    bool operator==(Command const&) const = default;
};

inline constexpr char revert_id[] = "revert-";  // how the id of a command begins that takes an unconfirmed configuration back

enum class Outcome : std::uint8_t { running, done, failed, refused };  // exit codes 0, 1, 5 of clusterctl

// ---- failures and moves, as they are told afterwards --------------------------------------------------------------------------

struct Phase {
    std::string name;  // detect, arbitrate, permit wait, fence, decide, offline on NODE, online R ..., first answer
    std::int64_t ms = 0;
    bool operator==(Phase const&) const = default;
};

enum class MoveOutcome : std::uint8_t {
    unknown,      // A version before 0.3.0 made the record.
    completed,    // Everything that should run came online on the target.
    waiting,      // A precondition is missing on the target. A record with the final outcome will replace this one.
    failed,       // A resource did not start on the target.
    cancelled,    // The group stayed where it was.
    interrupted,  // The group moved on before it was online, or the recording node did not see the end.
};

struct FailoverRecord {
    std::string id;  // given by the shell
    std::string group;
    std::string from, to;  // node names; from may be empty (first start)
    std::string cause;
    std::int64_t start_wall_ms = 0;
    std::vector<Phase> phases;
    std::int64_t client_ms = -1;  // so long a client had no answer; -1: not measured (the shell does, afterwards)
    MoveOutcome outcome = MoveOutcome::unknown;
    std::string problem = {};  // Why the outcome is not `completed`.
    DecisionId decision = {};  // The decision that began the move.
    std::int64_t reset_connections = 0;  // As far as the old owner has counted them. The shell adds them afterwards.
    bool may_have_succeeded() const { return outcome <= MoveOutcome::completed; }
    bool operator==(FailoverRecord const&) const = default;
};

// What an event records so that `clusterctl why` can explain a group's state without guessing.
struct EventLinks {
    DecisionId decision = {};               // The decision that the event announces, or else the decision that was in force.
    std::string cause = {};                 // Set if the event starts, stops or moves resources.
    std::string placed_on = {};             // Set if the decision assigns the event's group to this node.
    std::vector<std::string> affects = {};  // The groups of an event that has a cause but no single group. Empty: all on its node.
    std::vector<std::string> led_by = {};   // The ids of the events that led to this one. The shell finds them from the Grounds.
    bool operator==(EventLinks const&) const = default;
};

// The facts that a placement rests on.
struct Grounds {
    enum class Kind : std::uint8_t { none, command, resource, checks, node };
    Kind kind = Kind::none;
    std::string node = {}, resource = {};
    int count = 1;  // How many failures or checks the decision counted.
};

enum class Severity : std::uint8_t { info, warning, error, critical };

// ---- node to node, over the sync channel ------------------------------------------------------------------------------------

namespace sync {
// Follower to leader, after it joined `term`: what it has stored.
struct FollowerState {
    Term term = 0;
    DecisionId stored;
    DecisionPtr decision;
    StoreId store = 0;
};
struct StoreDecision { Term term = 0; DecisionPtr decision; };       // leader to follower: store it, act on it
struct DecisionStored { Term term = 0; DecisionId id; };             // follower to leader
struct CommandForward { Command command; };                          // to the leader
struct CommandAnswer {                                               // back: accepted under a decision, or refused
    std::string id;
    bool accepted = false;
    DecisionId under;
    std::string message;
    ReasonCode code = {};
};
struct History { FailoverRecord record; };
}  // namespace sync
using SyncMessage = std::variant<sync::FollowerState, sync::StoreDecision, sync::DecisionStored, Report, sync::CommandForward,
                                 sync::CommandAnswer, sync::History, ReportChange>;

// Beside the messages, for what an older clusterd neither says nor understands. A node that can store nothing asks before it goes.
enum class Word : std::uint8_t { do_you_store, this_is_stored };

// ---- events ---------------------------------------------------------------------------------------------------------------

namespace event {
struct Tick {};  // next_wakeup() has come, or any other moment: never wrong
struct HeartbeatReceived { Heartbeat heartbeat; int link = 0; };
struct SyncUp {};    // the channel to the peer's `incarnation` stands (again): nothing sent before is known to have arrived
struct SyncDown {};
struct PeerLetsGo {};  // after SyncUp: its clusterd knows that a group may begin here on its word (handover.hpp)
struct PeerSays { Word word{}; };
struct SyncReceived { SyncMessage message; };
struct Persisted { std::uint64_t ticket = 0; bool ok = true; std::string error; };
// `started` is when the write began, the event's time when the read was complete.
struct CycleDone { std::uint64_t id = 0; bool ok = true; Instant started; Slot peer; std::string error; };
struct DiskReadDone { std::uint64_t id = 0; bool ok = true; Instant started; Slot own, peer; StoreId disk = 0; Uuid cluster{}; std::string error; };
struct DiskDecisionStored { std::uint64_t id = 0; bool ok = true; std::uint8_t area = 0; std::string error; };
// The newest of what both nodes' slots name; null = no decision was ever written there.
struct DiskDecisionsLoaded { std::uint64_t id = 0; bool ok = true; DecisionPtr newest; std::string error; };
// What became of a ResourceAction, or (action 0) what was noticed without being asked.
struct ResourceChanged {
    std::string resource;
    std::uint64_t action = 0;
    ResourceState state = ResourceState::unknown;  // online, offline, failed; unknown = could not be found out
    std::string message;
    bool restart_here = true;  // false: a restart on this node can't help (the network is down, not installed, ...)
    std::string obstacle = {};  // The precondition that is missing on this node (Driver::obstacle), or empty.
    Intervention intervention = Intervention::none;  // Only of a resource that is online.
    bool names_lack_of_space = false;
    bool needs_repair = false;  // See DriverOutcome. A duty acts on it, and the core does not.
};
struct HealthResult { std::string resource; int check = 0; Health result = Health::unknown; Duration latency{}; std::string message; Activity activity = Activity::unknown; bool names_lack_of_space = false; };
struct NetworkState { int network = 0; bool well = true; std::string message; };
struct RouterSilence { bool is_silent = false; };  // A router that usually answers has not done so since the node began to seek.
// The result of one round of probes on either node (node/client_reach.hpp).
struct ReachObserved {
    enum class Router : std::uint8_t { none, answers, silent };
    NodeIndex node = NodeIndex::a;
    Router router = Router::none;
    bool router_is_prompt = false;               // It usually answers within a heartbeat.
    std::map<std::string, bool> addresses = {};  // For the other node's addresses, by resource: whether it has answered.
    std::map<std::string, bool> clients = {};    // For this node's watched addresses: whether a client's packet has arrived.
    bool operator==(ReachObserved const&) const = default;
};
struct PreconditionChanged { std::string resource; };  // The state of its interface has changed.
// The state of a replicated resource's server, read just after `sampled`. It arrives before the end of the call that changed it.
struct CopyObserved { std::string resource; Instant sampled; CopyState state; };
struct CopyCallEnded { std::string resource; std::uint64_t action = 0; bool succeeded = false; std::string message; };
struct ReplicaRestartOrdered { std::string resource; };  // It is ignored unless this node has the replica of a running primary.
struct CommandGiven { Command command; };
struct CommandAbandoned { std::string id; };  // nobody waits for it any more
// Everything of resources has ended (or can't be proven to), except what was `frozen`: the resources of the last effect::MayFreeze.
struct EmergencyStopped { bool proven = true; std::string message; bool frozen = false; };
struct LeaveRequested { bool machine_stops = false; };  // SIGTERM
// `quorum force`: an operator has made sure that the peer runs nothing and can't come back by itself, and says: go on alone.
struct Forced { std::string user; };
// What the leader must know before it changes the timing, the links or the third vote. The shell reports every change of it.
struct ChangeFacts {
    bool has_peers_facts = true;               // False until the peer has sent its own in this session.
    std::array<bool, 2> lacks_gate{};          // By node: the address gate could not be installed.
    std::vector<LinkEnds> working_links = {};  // They are tested only while the links change.
    bool operator==(ChangeFacts const&) const = default;
};
// For each node, the groups that must not fail back to it now, each with the cause. The shell reports every change.
struct FailbackObjections {
    std::array<std::map<std::string, std::string>, 2> by_node;
    bool operator==(FailbackObjections const&) const = default;
};
struct FilesCompared { std::string group; bool are_equal = false; };  // It is repeated while a unit of the group is down after a change.
struct Measured { std::uint32_t scheduling_delay_us = 0; };
struct FenceDone { std::uint64_t id = 0; std::string device; bool ok = false; std::string message; };  // ok: the node is certainly off
struct GatewayAnswered { Instant sent; };  // The gateway has answered the ping that was sent then.
// A round of probes has ended. It began at `sent`, together with a ping. Nobody answered for any address of these groups.
struct AddressesProbed { Instant sent; std::set<std::string> silent_groups; };
// `clusterctl fence`: switch the lost peer off; or an operator has made sure that it is off.
struct FenceOrdered { bool confirmed = false; std::string user; };
// Answers FinishConnections: the peer is ready to pass the open connections on (`serving`), or this node serves them no more.
struct FinishingChanged { std::uint64_t ticket = 0; bool serving = false; };
// The state of the storage below this node's copy of a resource's data.
struct StorageObserved {
    std::string resource = {};
    StorageFault fault = StorageFault::none;
    std::string message = {};
    Instant since = long_ago;   // When the fault began.
    Instant tested = long_ago;  // When the newest test began that has ended.
    Duration test_took = {};
};
struct WritesWait { std::string group; };  // For the standby or for a mark. It is repeated every second while that lasts.
}  // namespace event
using Event = std::variant<event::Tick, event::HeartbeatReceived, event::SyncUp, event::SyncDown, event::PeerLetsGo, event::PeerSays, event::SyncReceived, event::Persisted,
                           event::CycleDone, event::DiskReadDone, event::DiskDecisionStored, event::DiskDecisionsLoaded,
                           event::ResourceChanged, event::HealthResult, event::NetworkState, event::CommandGiven,
                           event::CommandAbandoned, event::EmergencyStopped, event::LeaveRequested, event::Forced, event::Measured, event::ChangeFacts,
                           event::FenceDone, event::GatewayAnswered, event::AddressesProbed, event::FenceOrdered, event::PreconditionChanged, event::CopyObserved, event::CopyCallEnded,
                           event::ReplicaRestartOrdered, event::FailbackObjections, event::FilesCompared,
                           event::FinishingChanged, event::StorageObserved, event::WritesWait, event::RouterSilence, event::ReachObserved>;

// ---- effects --------------------------------------------------------------------------------------------------------------

// What a node keeps on its own disk besides the decision.
struct Terms {
    Term highest = 0;  // the highest term seen
    Term joined = 0;   // the highest term it was, or may have been, joined in
    Term alone = 0;    // the highest term with which it wrote, or may have written, `alone`
    bool operator==(Terms const&) const = default;
};

// prepare: what can be found out ahead of a start (is an address free?), while the permit is waited for; has no answer.
// The kinds after `prepare` are calls for a replicated resource's server. Each is answered by CopyCallEnded.
enum class ActionKind : std::uint8_t { probe, start, stop, kill, prepare, start_copy, stop_copy, look_at_copy, follow, unfollow, rejoin, wait_on, wait_off };
constexpr bool is_copy_call(ActionKind kind) { return kind > ActionKind::prepare; }

namespace effect {
struct SendHeartbeat { Heartbeat heartbeat; };                        // on every link, now
struct SendSync { SyncMessage message; };                             // dropped where the channel is down
struct Say { Word word{}; };                                          // likewise
struct Persist { std::uint64_t ticket = 0; Terms terms; DecisionPtr decision; };  // both, durably, then Persisted
struct DiskCycle { std::uint64_t id = 0; Slot mine; };                // write my slot, then read the other's
struct DiskRead { std::uint64_t id = 0; };                            // read both slots
struct DiskStoreDecision { std::uint64_t id = 0; DecisionPtr decision; std::uint8_t area = 0; };
struct DiskLoadDecisions { std::uint64_t id = 0; DecisionId known; };  // only what is newer is of interest
// The right to have resources online, told to guard and gate before anything else is done. end in the past = none.
struct Permit { Instant end; };
// A start that is `held` only allows an administrator to start the unit.
// patient: the driver may ask for more time than the timeout. needs_progress: but only while the resource uses the processor or a disk.
struct ResourceAction { ActionKind kind = ActionKind::probe; std::string resource; std::uint64_t action = 0; Duration timeout{}; bool held = false; bool patient = false; bool needs_progress = false; };
struct Checks { std::string resource; bool run = false; };            // start or stop its health agents
// Its time is over unconfirmed: the shell gives the leader a command `apply` of this configuration, compared with `base`.
struct RevertConfiguration { std::string xml; Hash base{}; };
// End everything of every resource, now. Unless it `freezes`, the list of MayFreeze is emptied first.
struct EmergencyStop { std::string reason; bool freezes = false; };
// From now on, an emergency stop freezes these resources. One that is frozen, and missing here, is killed by the next stop.
struct MayFreeze { std::vector<std::string> resources; };
struct Thaw {};                                                       // The frozen resources continue.
struct CommandUpdate { std::string id; Outcome outcome = Outcome::running; std::string message; ReasonCode code = {}; std::vector<std::string> fields = {}; };
// evidence: what was known when it was decided, for who asks why; may be empty.
struct RecordEvent {
    Severity severity = Severity::info;
    std::string group, resource, message;
    EventKind kind = EventKind::note;
    std::string evidence = {};
    ReasonCode code = {};  // The reason that `message` was made from (record_of).
    EventLinks links = {};
    Grounds grounds = {};
};
struct RecordFailover { FailoverRecord record; bool mine = true; };   // mine: give it an id; else it came from the peer with one
struct Fence { std::uint64_t id = 0; std::string device; Duration timeout{}; };  // switch the peer off, and make sure; then FenceDone
// While a server is armed, its port is open only as long as the permit lasts. Hosts other than the peer are also refused after `admit_until`.
struct CopyAccess { std::string resource; std::uint16_t port = 0; bool armed = false; Instant admit_until = forever; };
struct ShowCopyView { std::string resource; CopyView view; };         // to the resource's driver
// From `begin` on, this node accepts no new connection to the group's addresses, but serves the open ones even without the addresses.
struct FinishConnections { std::string group; std::uint64_t ticket = 0; bool begin = false; };
struct TestStorage {};                                                // StorageObserved follows for each watched resource.
struct Left {};                                                       // a clean stop is complete: exit 0
}  // namespace effect
using Effect = std::variant<effect::SendHeartbeat, effect::SendSync, effect::Say, effect::Persist, effect::DiskCycle, effect::DiskRead,
                            effect::DiskStoreDecision, effect::DiskLoadDecisions, effect::Permit, effect::ResourceAction, effect::Checks,
                            effect::EmergencyStop, effect::RevertConfiguration, effect::CommandUpdate, effect::RecordEvent, effect::RecordFailover, effect::Fence, effect::Left,
                            effect::CopyAccess, effect::ShowCopyView, effect::FinishConnections, effect::TestStorage, effect::MayFreeze, effect::Thaw>;
using Effects = std::vector<Effect>;

// What an event is about, and what was known when it was decided. Each may be empty.
struct EventSubject {
    std::string group = {}, resource = {}, evidence = {};
};
inline effect::RecordEvent record_of(Severity severity, EventKind kind, Reason const& reason, EventSubject about = {}) {
    return {severity, std::move(about.group), std::move(about.resource), text_of(reason), kind, std::move(about.evidence), reason.code};
}
inline effect::CommandUpdate update_of(std::string id, Outcome outcome, Reason const& reason) {
    return {std::move(id), outcome, text_of(reason), reason.code, reason.fields};
}

}  // namespace clusterd
