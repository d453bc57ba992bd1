// Why the placement of a group last changed.
//
// A decision stores the cause as an English sentence (GroupDecision::cause), and a peer that runs release 794f5ee parses that
// sentence. The stored form is therefore a format and never changes. Logic decodes it and looks only at the typed value, and the
// text that people read comes from the catalogue.
#pragma once

#include "clusterd/core/model/reason.hpp"

#include <cstdint>
#include <string>
#include <string_view>

namespace clusterd {

struct GroupCause {
    // The comments name the fields that each kind uses.
    enum class Kind : std::uint8_t {
        unknown,  // detail: the stored text, which is empty or was written by a newer version
        first_start,
        node_lost,                // node
        newest_replica_lost,      // node: the lost one; subject: the mirror; survivor
        target_unavailable,       // node: where the group was to go
        node_stopping,            // node
        node_stepping_down,       // node
        replica_outdated,         // node; subject: the mirror
        not_possible,             // node
        failback_to_preferred,    // node
        failback_to_keep_apart,   // node
        resource_blocked,         // node; subject: the resource; detail: the obstacle
        resource_failed,          // node; subject: the resource
        resource_failed_counted,  // node; subject: the resource; failovers; failover_limit
        moved,
        moved_by_user,      // subject: the user
        node_drained,       // node
        node_resumed,       // node
        follows_replica,    // node; subject: the replicated resource
        follows_primary,    // node; subject: the replicated resource
        checks_fail,        // node; subject: the labels of the checks
        stays_with,         // subject: the group that it moved with
        moved_by_force,     // subject: the user
        warm_start_failed,  // node: where the group was to go; subject: the resource; detail: its message
    };

    Kind kind = Kind::unknown;
    std::string node = {};
    std::string subject = {};
    std::string detail = {};
    std::string survivor = {};
    int failovers = 0;
    int failover_limit = 0;

    // Whether the group moves because this resource failed on this node.
    [[nodiscard]] bool is_failure_of(std::string_view resource, std::string_view on_node) const {
        return (kind == Kind::resource_failed || kind == Kind::resource_failed_counted) && subject == resource && node == on_node;
    }
    bool operator==(GroupCause const&) const = default;
};

std::string encode_cause(GroupCause const& cause);
GroupCause decode_cause(std::string_view stored);

// The cause for people. An unknown cause has no reason.
Reason reason_for(GroupCause const& cause);
// The text for a stored cause. An unknown cause is shown as it is stored.
std::string describe_cause(std::string_view stored);

// The stored cause is an order or a failback, so the group still works where it is.
bool is_planned_move(std::string const& cause);
// It is also neither forced nor part of a shutdown, so a failure on the target cancels it.
bool is_optional_move(std::string const& cause);

}  // namespace clusterd
