// The advice with which a finding about a group's clients ends.
#pragma once

#include "clusterd/core/model/advice.hpp"

namespace clusterd::clients {

inline Advice or_accept(Advice const& remedy, std::string const& group) {
    return remedy +
           " If this is intended: " + ctl_step(group.empty() ? "clients accept" : "clients accept " + group, First::intended);
}

// A service that answers with errors has often run out of something, which only its restart gives back.
inline Advice or_restart(Advice const& remedy, std::string const& resource) {
    return remedy + " If the fault is in a running process: " + ctl_step("restart " + resource) + ".";
}

}  // namespace clusterd::clients
