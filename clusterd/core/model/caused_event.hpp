// Marks an event as the cause of a change of state. See EventLinks.
#pragma once

#include "clusterd/core/model/events.hpp"

#include <utility>

namespace clusterd {

inline effect::RecordEvent caused_by(std::string cause, effect::RecordEvent event) {
    event.links.cause = cause.empty() ? event.message : std::move(cause);
    return event;
}

}  // namespace clusterd
