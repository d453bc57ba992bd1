// The envelopes of the lines between setup and its helpers.
#pragma once

#include <optional>

#include "clusterd/wire/actions/call.hpp"

namespace clusterd::procedures {

struct HelperRequest {
    std::int64_t id = 0;
    std::optional<ActionCall> call = {};  // Without it, the request is `identify`, which asks for the version.
};

struct HelperResponse {
    std::int64_t id = 0;
    std::string text = {};
    std::string error = {};  // It is empty if the action succeeded.
    bool refused = false;    // The action failed because it would have destroyed something.
};

}  // namespace clusterd::procedures
