// The links that a node uses now. While the links change, these are more than the configuration names.
#pragma once

#include "clusterd/core/model/transition.hpp"

namespace clusterd {

struct LinkSet {
    std::vector<LinkEnds> links;  // A link's number is its position here.
    // The peer may number the links differently, and may connect to a link only to test it.
    bool changing = false;
    bool operator==(LinkSet const&) const = default;
};

}  // namespace clusterd
