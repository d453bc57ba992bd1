// What a node says about its own resources. Sent whole once the peer can hear it, and then what changes of it; the newest counts.
#pragma once

#include "clusterd/core/model/copies.hpp"
#include "clusterd/core/model/ids.hpp"
#include "clusterd/core/model/outage.hpp"

#include <map>
#include <string>
#include <vector>

namespace clusterd {

// As in Microsoft's enumerations; `unknown` until it was found out.
enum class ResourceState : std::uint8_t { offline, online_pending, online, offline_pending, failed, unknown };
enum class Health : std::uint8_t { none, ok, degraded, failed, unknown };

struct CheckOutcome {
    Health result = Health::unknown;
    std::string message;  // one line: what was seen, what was expected
    bool starting = false;  // of a failure: the server says that it is still loading or recovering its data
    int http_status = 0;    // Of an http check that passed. It does not leave the process that ran the check.
    bool empty_page = false;  // Likewise: the response has the header "Content-Length: 0".
    bool dropped = false;     // Of a failure: the server has closed the connection without an answer, as it may under load.
    Activity activity = Activity::unknown;
    Duration silent_for{};  // Of a server that hangs.
};

// See probation.hpp. `failed`: the resource is on probation, and has failed on this node at least once.
enum class Probation : std::uint8_t { none, begun, failed };

struct ResourceReport {
    ResourceState state = ResourceState::unknown;
    bool stopped = false;        // certainly does nothing here; also of a failed one that was cleaned up
    Health health = Health::none;
    std::int64_t since_wall_ms = 0;
    int restarts_in_window = 0;
    std::int64_t retry_wall_ms = 0;  // 0 = no retry planned
    std::string message;             // one line for people; empty = nothing to say
    bool blocked = false;            // A precondition is missing on this node, such as the carrier. `message` names it.
    Probation probation = Probation::none;
    bool held = false;           // Its unit was stopped with systemctl, and is to stay stopped.
    bool fault_follows = false;  // It has failed on both nodes, and is restarted in place.
    bool disabled = false;       // Its unit is held, and was disabled or masked on this node.
    bool shared_fault = false;   // It counts as online but cannot serve, and could not on the other node. `message` says why.
    int crashes = 0;             // Those within outage_window that systemd has repaired.
    Stay stay = Stay::none;
    std::int64_t stays_until_wall_ms = 0;  // 0: the stay has no deadline.
    bool operator==(ResourceReport const&) const = default;
};

// The verdict on one check of a group. `pending`: there are not enough results yet. `unknown`: the check cannot be run.
enum class CheckState : std::uint8_t { pending, passing, failing, unknown };

struct GroupCheckReport {
    CheckState state = CheckState::pending;
    bool settling = false;  // The group has just arrived on this node, so a failure does not count yet.
    std::int64_t since_wall_ms = 0;
    std::string message = {};  // From the result that changed the state. It is empty while the check is passing.
    bool operator==(GroupCheckReport const&) const = default;
};

struct Report {
    NodeIndex node = NodeIndex::a;
    Incarnation incarnation = 0;
    std::uint64_t sequence = 0;  // rises with every report of an incarnation
    DecisionId under;            // the newest decision this node has stored and acts on
    bool leaving = false;        // a clean stop is under way: move everything away
    bool giving_up = false;      // something wanted here can't be stopped: the rest is to move away, then the permit is given up
    std::map<std::string, ResourceReport> resources;
    std::map<std::string, std::string> failed_groups;  // group -> resource that used up its restarts here, or is blocked only here
    std::map<std::string, CopyReport> copies = {};     // by a replicated resource's name
    std::map<std::string, std::vector<GroupCheckReport>> group_checks = {};  // by group, in the order of GroupSpec::checks
    bool shuts_down = false;  // The node is leaving because its machine is being rebooted or powered off.
    bool operator==(Report const&) const = default;
};

// What is new in a report since the one before it.
struct ReportChange {
    std::uint64_t after = 0;  // the sequence of that one
    Report news;              // whole, but for resources of which nothing has changed
    bool operator==(ReportChange const&) const = default;
};

// False: `report` isn't the one before it, and stays as it is.
bool take(Report& report, ReportChange const& change);

}  // namespace clusterd
