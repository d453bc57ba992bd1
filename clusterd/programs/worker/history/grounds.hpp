// Finds the events that recorded the facts on which a decision rests, at the moment when the decision is recorded.
#pragma once

#include "clusterd/wire/api.hpp"

#include <deque>

namespace clusterd {

// `history` is in the order of arrival. Returns the ids, oldest first.
std::vector<std::string> events_behind(effect::RecordEvent const& decided, std::deque<EventRecord> const& history);

}  // namespace clusterd
