// What the driver of a copied <data>, the duty `copies` and its job tell each other, as JSON (docs/internals/data.md).
#pragma once

#include "clusterd/core/model/result.hpp"

#include <cstdint>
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
    bool operator==(CopySetup const&) const = default;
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
    bool operator==(CopySituation const&) const = default;
};

enum class CopyNews : std::uint8_t {
    prepared,  // The resource may be mounted. `is_closed`: it was handed over. `wall_ms`: its moment, unless it was written here.
    unusable,  // It cannot be prepared, for the reason in `text`.
    sent,      // The peer has stored a moment that was taken at `at_ns`.
    nothing_to_send,  // This node has no changes that the peer could need.
    received,         // This node has stored a moment that was taken at `at_ns`.
    failed,           // Sending has failed for the reason in `text`.
    delayed,          // The same, but the next attempt is likely to work.
    preserved,        // This node's own files were copied to the folder `text`.
    emptied,          // The files were copied to the folder `text` before the owner's deletions.
    kept_folders,     // The resource has `count` folders of preserved files, and `text` is the newest.
};

struct CopyNote {
    CopyNews news = {};
    std::string group = {}, resource = {};
    std::int64_t serial = 0;  // Of the situation in which the work began.
    bool is_closed = false;   // No service has written since the moment.
    std::int64_t at_ns = 0, wall_ms = 0, count = 0;
    std::string text = {};
};

// The body of the verbs `begin`, `renew` and `finish`, and their answer.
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
