// Whether a fence device cuts a node's power or only its access to storage (docs/internals/protocol.md, "Takeover").
#pragma once

#include "clusterd/core/model/spec.hpp"

namespace clusterd {

// The message with which the check of a power device says that the node is off.
inline constexpr char fence_status_off[] = "off";

// A node that such a device has fenced keeps running, and its addresses and processes stay up until its permit expires.
inline bool cuts_only_storage(ResourceSpec const& device) {
    auto const cuts = device.attributes.find("cuts");
    return cuts != device.attributes.end() && cuts->second == "storage";
}

}  // namespace clusterd
