// The attributes with which a driver tells the core about lengthy work on its copy. Only their presence counts.
#pragma once

#include "clusterd/core/model/report.hpp"
#include "clusterd/core/model/spec.hpp"

#include <algorithm>

namespace clusterd {

// A rebuild has begun to change the data in place. Until a rebuild succeeds, the copy has no id and its server does not start.
inline constexpr char const* copy_incomplete_key = "incomplete";
// The starting server makes progress, such as in a crash recovery.
inline constexpr char const* copy_working_key = "working";

// A demotion of this primary would be slow now. When the driver's view has `copy_moving_key`, the driver does that work while
// clients are still served, and then drops this attribute.
inline constexpr char const* copy_unflushed_key = "unflushed";
// A planned move is due. The core also adds this attribute to the report of an unflushed primary.
inline constexpr char const* copy_moving_key = "moving";
// In a driver's view: the other node's copy is current.
inline constexpr char const* peer_current_key = "peer-current";
inline constexpr Duration longest_move_preparation = std::chrono::seconds(30);

inline bool is_incomplete(CopyState const& state) {
    return state.attributes.contains(copy_incomplete_key);
}

inline bool primary_prepares_move(GroupSpec const& group, Report const& report) {
    return !report.copies.empty() && std::ranges::any_of(group.resources, [&report](ResourceSpec const& resource) {
        auto const found = report.copies.find(resource.name);
        return found != report.copies.end() && found->second.state.attributes.contains(copy_moving_key);
    });
}

}  // namespace clusterd
