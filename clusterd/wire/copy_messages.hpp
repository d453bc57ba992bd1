// What the driver of a copied <data>, the duty `copies` and its job tell each other, as JSON (docs/internals/data.md).
// A new member must be optional, because the worker of the last release may start a newer job.
#pragma once

#include "clusterd/core/model/result.hpp"

#include <boost/describe/class.hpp>

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace clusterd::copying {

// A line between the worker and the job that starts with this is for the other node's job. All other lines are JSON.
inline constexpr char parcel_tag = 'P';

struct CopiedDirectory {
    std::string resource = {}, path = {};
    bool has_numeric_owners = false;
    bool operator==(CopiedDirectory const&) const = default;
};

struct CopiedGroup {
    std::string name = {};
    std::vector<CopiedDirectory> directories = {};
    std::vector<std::string> programs = {};  // The resources that are paused for a moment.
    bool operator==(CopiedGroup const&) const = default;
};

// The job's first line.
struct CopySetup {
    std::string run_directory = {}, store_directory = {};
    std::string node = {}, peer = {};
    std::vector<CopiedGroup> groups = {};
    std::optional<std::string> state_directory = {};
    bool operator==(CopySetup const&) const = default;
};

// How far a copy has come. A history is named after the time at which it began, in milliseconds.
struct CopyPosition {
    std::int64_t history = 0, moment = 0;

    bool exists() const { return history != 0; }
    bool operator==(CopyPosition const&) const = default;
    bool operator<(CopyPosition const& other) const {
        return history != other.history ? history < other.history : moment < other.moment;
    }
};
BOOST_DESCRIBE_STRUCT(CopyPosition, (), (history, moment))

struct KnownPosition {
    std::string path = {};
    CopyPosition position = {};
    bool operator==(KnownPosition const&) const = default;
};

// The answer to the verb `positions`.
struct KnownPositions {
    std::vector<KnownPosition> directories = {};
    bool is_awaited = false;
    bool operator==(KnownPositions const&) const = default;
};

enum class CopyPart : std::uint8_t { none, sender, receiver };

// Each replaces the previous one of its group.
struct CopySituation {
    std::string group = {};
    std::int64_t serial = 0;
    std::int64_t session = 0;  // It identifies the connection to the peer.
    CopyPart part = CopyPart::none;
    bool peer_is_outdated = false;
    std::vector<std::string> in_use = {};  // The resources that may be mounted here.
    std::optional<KnownPositions> of_peer = {};
    bool operator==(CopySituation const&) const = default;
};

enum class CopyTask : std::uint8_t {
    prove,   // Send a moment now.
    verify,  // Compare all files.
    choose,  // An operator wants this node's copy.
};

// The body of the verbs of those names. Their answer is a LeaseAnswer.
struct GroupRequest {
    std::string group = {};
};

struct CopyOrder {
    std::string group = {};
    CopyTask task = {};
    std::int64_t id = 0;
};

// What clusterctl prints as JSON after such an order.
struct OrderOutcome {
    std::string outcome = "done", message = {};
};

struct KeptFolder {
    std::string path = {}, contents = {};
    bool operator==(KeptFolder const&) const = default;
};

// The lasting facts about one directory on one node. The texts are lists for people.
struct CopyCondition {
    CopyPosition known = {};
    bool is_behind = false;
    std::vector<KeptFolder> kept = {};
    std::string uncopied = {}, missing_accounts = {};
    std::optional<std::string> size_near_limit = {};  // Of the whole group, so only one of its directories has it.
    bool operator==(CopyCondition const&) const = default;
};

enum class CopyNews : std::uint8_t {
    prepared,  // The resource may be mounted. `is_closed`: it was handed over. `wall_ms`: its moment, unless it was written here.
    unusable,  // It cannot be prepared, for the reason in `text`.
    sent,      // The peer has stored a moment that was taken at `at_ns`.
    nothing_to_send,  // This node has no changes that the peer could need.
    received,         // This node has stored a moment that was taken at `at_ns`.
    failed,           // Sending has failed for the reason in `text`.
    delayed,          // The same, but the next attempt is likely to work.
    preserved,        // The files that a moment has replaced are in the folder `text`.
    emptied,          // The files were copied to the folder `text` before the owner's deletions.
    disturbed,        // Another program has changed the path `text` on the standby.
    condition,        // The resource has a new `condition`.
    done,             // The order with the id `count` has ended. `text` is its error.
    stopped,          // The job has recorded a stop that no last copy follows.
};

struct CopyNote {
    CopyNews news = {};
    std::string group = {}, resource = {};
    std::int64_t serial = 0;  // Of the situation in which the work began.
    bool is_closed = false;   // No service has written since the moment.
    std::int64_t at_ns = 0, wall_ms = 0, count = 0;
    std::string text = {};
    std::optional<CopyCondition> condition = {};
};

// The body of the verbs `obstacle`, `begin`, `renew` and `finish`, and their answer.
struct LeaseRequest {
    std::string resource = {};
    std::int64_t remaining_ms = 0;  // Of the lease that the driver has.
    std::int64_t patience_ms = 0;   // The driver waits so long for the answer.
};

struct LeaseAnswer {
    std::string error = {};
    std::int64_t lease_ms = 0;  // Counted from the request.
};

template <class Message>
std::string copy_json(Message const& message);
template <class Message>
Result<Message> parse_copy_json(std::string_view text);

}  // namespace clusterd::copying
