// How a command, a step or an action gives up.
#pragma once

#include <string>
#include <utility>

#include "clusterd/core/model/result.hpp"

namespace clusterd::procedures {

// Scripts rely on these numbers.
enum Exit : int {
    exit_done = 0,
    exit_failed = 1,
    exit_usage = 2,
    exit_no_daemon = 3,
    exit_timed_out = 4,
    exit_refused = 5,
    exit_interrupted = 130
};

struct Stop {
    int code = exit_failed;
    std::string message;
    std::string problems = "[]";   // For --json: the lines of a file that are wrong.
    std::string result = {};       // For --json: an object whose members are printed together with the error's.
    std::string reason_code = {};  // For --json: the code of the daemon's error, if it has one.
};

template <class Value>
Value value_or_stop(Result<Value> result, int code = exit_failed) {
    if (!result) throw Stop{code, result.error()};
    return std::move(*result);
}

}  // namespace clusterd::procedures
