// The wording of release 794f5ee, which recorded no reason codes.
//
// This is the only place in clusterctl that inspects the text of a message. It applies to history that the release wrote and to a
// daemon of that release. Those texts can no longer change, so never update the phrases here when a message is reworded.
#pragma once

#include <string_view>

namespace clusterd::tool::legacy {

// For an event of kind `fencing-failed`: another fence device is tried next.
bool announces_next_fence_device(std::string_view message);
// For an event of kind `fence-device`: a device reports whether it has powered its node on.
bool is_power_on_result(std::string_view message);
// For a warning of the status: it contains `name` as a whole word.
bool mentions(std::string_view message, std::string_view name);

}  // namespace clusterd::tool::legacy
