// The history as the daemon has it, for the verbs that read it: history_verb.cpp, why_verb.cpp.
#pragma once

#include "clusterd/programs/clusterctl/client/daemon.hpp"
#include "clusterd/wire/api.hpp"

#include <functional>
#include <string>
#include <vector>

namespace clusterd::tool {

inline constexpr unsigned most_events = 1000;  // of one answer

// Oldest first: what is newer than the event `after`, or the newest `limit`. Waits so long for the first one.
std::vector<EventRecord> fetch_events(Daemon& daemon, std::string const& after, unsigned limit, unsigned wait_ms);

// Those of the newest that `which` takes, as `events` prints them; or, for a person, that there are none.
int print_told(Options const& options, std::function<bool(EventRecord const&)> const& which, std::string const& none);

}  // namespace clusterd::tool
