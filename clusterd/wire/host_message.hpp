// The frames between the worker and an agent host (cluster-agent): what is asked, what came of it.
//
// One frame is one SOCK_SEQPACKET message: magic, version, type, length, body. clusterd/adapters/hosts writes the first half and reads the
// second, clusterd/programs/agent the other way round. decode() refuses what isn't exactly one well-formed frame, and never crashes.
#pragma once

#include "clusterd/core/model/events.hpp"
#include "clusterd/core/model/mail_spec.hpp"
#include "clusterd/core/model/result.hpp"
#include "clusterd/core/model/spec.hpp"
#include "clusterd/wire/readiness.hpp"

#include <array>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

namespace clusterd::host {

inline constexpr std::size_t max_frame = 256u << 10;  // a resource's attributes may be long
inline constexpr std::size_t max_lacks = 20;          // of one resource
inline constexpr std::size_t max_settings = 100;      // likewise
inline constexpr std::size_t max_text = 4u << 10;     // longer messages are cut when written

// What became of an action, or what was noticed (DriverOutcome of resources/driver.hpp).
struct State {
    ResourceState state = ResourceState::unknown;
    std::string message;
    bool restart_here = true;
    std::string obstacle = {};
    Intervention intervention = Intervention::none;
    bool needs_repair = false;
    bool operator==(State const&) const = default;
};

// ---- worker to host
struct Hello {
    std::uint64_t session = 0;
};  // a new worker: what was meant for the one before is void; say where things stand
struct Configure {
    ResourceSpec resource;
};  // of it: name, type, attributes, health, isolate
struct Forget {
    std::string resource;
};
struct Action {
    std::uint64_t ticket = 0;
    ActionKind kind = ActionKind::probe;
    std::string resource;
    Duration timeout{};
    bool held = false;  // See effect::ResourceAction. It is written only if it is set.
    bool patient = false;  // Likewise.
    bool needs_progress = false;  // Likewise, and only with `patient`.
};
struct Checks {
    std::string resource;
    bool run = false;
};
struct Permit {
    Instant end;
};  // announcements may leave until then
struct Ping {
    std::uint64_t id = 0;
};

// ---- host to worker
struct Welcome {
    std::uint64_t session = 0;
};  // all that follows is meant for that worker
struct Busy {
    std::uint64_t ticket = 0;
    ActionKind kind = ActionKind::probe;
    std::string resource;
    Duration left{};
};  // at Hello, and when a patient action needs more time
struct ActionDone {
    std::uint64_t ticket = 0;
    std::string resource;
    State outcome;
};
struct Changed {
    std::string resource;
    State outcome;
};
struct HealthSeen {
    std::string resource;
    std::uint32_t check = 0;
    Health result = Health::unknown;
    Duration latency{};
    std::string message;
    Activity activity = Activity::unknown;  // It is written only if it is known, which needs the check's attribute `tells-activity`.
};
struct Pong {
    std::uint64_t id = 0;
};
// A host sends a Pong with this id just before its Welcome. Without it, a worker of version 0.7.0 takes the host for an older one.
inline constexpr std::uint64_t knows_seventh_format = 0xffff'ffff'0000'0007;

// ---- worker to host, since the types' numbers are their places here
struct Announce {
    std::string resource;
    std::uint32_t times = 0;
};  // tell the neighbours again where it is

struct Look {  // worker to host: what keeps it from being started on this node?
    std::string resource;
    InspectionRequest request;
};
struct Looked {  // host to worker
    std::string resource;
    Inspection found;
};

struct Alert {  // worker to host: tell of an event
    std::uint64_t ticket = 0;
    std::string command, webhook, webhook_file, header_file;  // of AlertSpec
    Duration timeout{};
    std::vector<std::pair<std::string, std::string>> fields;  // id, time, cluster, node, kind, severity, group, resource, message, code
    MailSpec mail = {};  // written only if it is used, because an older host reads no more than the fields
};
struct Alerted {  // host to worker
    std::uint64_t ticket = 0;
    std::string error;  // empty: it got through
    std::string refused = {};  // The recipients, separated by spaces, who did not get a mail that the others got. Written only if there are any.
};

struct PeerMacs {  // worker to host: of the other node's interfaces; what these say of an address is no stranger's word
    std::vector<std::array<std::uint8_t, 6>> macs;
};

struct Stray {  // host to worker: a resource was found on this node although the cluster has not started it here
    std::string resource, message;
};

struct CopySeen {  // host to worker: the state of a replicated resource's server
    std::string resource;
    Instant sampled;
    CopyState state;
};
struct CopyViewed {  // worker to host
    std::string resource;
    CopyView view;
};

struct Hook {  // worker to host: run a group's hook; answered by Alerted
    std::uint64_t ticket = 0;
    std::vector<std::string> argv, environment;
    std::string user;
    Duration timeout{};
};

using Message = std::variant<Hello, Configure, Forget, Action, Checks, Permit, Ping, Welcome, Busy, ActionDone, Changed, HealthSeen,
                             Pong, Announce, Look, Looked, Alert, Alerted, PeerMacs, Stray, CopySeen, CopyViewed, Hook>;

// An error where the frame would be too long; names the resource.
Result<std::string> encode(Message const& message);
Result<Message> decode(std::string_view frame);

}  // namespace clusterd::host
