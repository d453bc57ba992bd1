// The attributes of a copy that serve routine work. No decision depends on them, and each is absent if there is nothing to say.
#pragma once

#include "clusterd/core/model/copy_orders.hpp"

namespace clusterd {

// The settings that wait for a restart, separated by ", ". The word "version" means that the program has been replaced.
inline constexpr char const* restart_pending_key = "restart-pending";
// It is "primary" if the primary must restart in place before the replica restarts.
inline constexpr char const* restart_first_key = "restart-first";
// A replica's engine asks for a restart now. A new value repeats the request.
inline constexpr char const* restart_wanted_key = "restart-wanted";

// What a replica has received but not applied, how long applying it would take, and how long its oldest part has waited.
inline constexpr char const* replay_bytes_key = "replay-bytes";
inline constexpr char const* replay_ms_key = "replay-ms";
inline constexpr char const* replay_lag_ms_key = "replay-lag-ms";

// On a primary: what a move would leave behind now, such as "the logical slot orders".
inline constexpr char const* uncopied_key = "uncopied";

// Why the running server could not start again, such as a mistake in one of its files.
inline constexpr char const* start_obstacle_key = "start-obstacle";

// The worker adds "ID VERB" to a driver's view, and the driver answers with the attribute "ID ERROR". No error means success.
inline constexpr char const* server_request_key = " request";
inline constexpr char const* server_response_key = "response";

// In a driver's view: the resource is meant to be offline, so a demotion is not part of a switchover.
inline constexpr char const* going_offline_key = "going-offline";

}  // namespace clusterd
