// What a feature makes of a request for an action. The duty "procedure" then runs the job, and relays its answer.
#pragma once

#include "clusterd/duties/duty.hpp"

namespace clusterd {

struct ActionOrder {
    std::string line = {};     // For the job.
    std::string refusal = {};  // Why the action must not begin.
    // Only a long action has the rest. Its caller repeats the request with the same id, and its job waits for `may_begin`.
    std::string id = {};
    std::function<Result<bool>()> may_begin = {};
};

}  // namespace clusterd
