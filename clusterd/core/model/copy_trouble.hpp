// What keeps a copy's server from working, in its driver's words. The texts are attributes.
#pragma once

#include "clusterd/core/model/copy_orders.hpp"

namespace clusterd {

inline constexpr char const* copy_obstacle_key = "obstacle";
inline constexpr char const* copy_hindrance_key = "hindrance";
// The server has crashed, and only its next start can take back the commits that the peer never confirmed.
inline constexpr char const* rewinds_at_start_key = "rewinds-at-start";
// Another port on which the server accepts writes, and which the gate must therefore cover.
inline constexpr char const* second_port_key = "second-port";
// What a primary refuses its clients: "writes" or "sessions". CopyState::warning says why.
inline constexpr char const* copy_refuses_key = "refuses";

// The precondition that the server's start waits for, such as the data directory.
inline std::string obstacle_of(CopyState const& state) {
    return copy_property(state.attributes, copy_obstacle_key);
}

// Why the copy has been unable to start or to follow the primary for several seconds.
inline std::string hindrance_of(CopyState const& state) {
    return copy_property(state.attributes, copy_hindrance_key);
}

}  // namespace clusterd
