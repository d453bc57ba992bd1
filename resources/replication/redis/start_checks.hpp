// What happens to the data directory just before the server starts.
#pragma once

#include "resources/replication/redis/provenance.hpp"

namespace clusterd::redis {

// Marks a foreign copy, and fails if the server would start without data that exists.
Result<Done> examine_data(Settings const& settings, DataDirectory const& directory, DataLayout const& layout);

}  // namespace clusterd::redis
