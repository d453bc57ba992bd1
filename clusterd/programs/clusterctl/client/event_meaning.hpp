// The distinctions between events of one kind that clusterctl acts on.
//
// They are made by the event's reason code.
#pragma once

#include "clusterd/wire/api.hpp"

namespace clusterd::tool {

// Fencing failed, and no further device is left to try in this round.
bool all_fence_devices_failed(EventRecord const& event);
// A fence device has powered its node on, or has failed to. The severity tells which.
bool is_power_on_result(EventRecord const& event);

}  // namespace clusterd::tool
