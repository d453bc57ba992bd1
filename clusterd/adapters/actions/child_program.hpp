// Runs another program and collects what it prints.
#pragma once

#include "clusterd/core/model/time.hpp"

#include <string>
#include <vector>

namespace clusterd::tool {

struct ProgramResult {
    int code = -1;  // -1 if it did not exit by itself
    std::string out, err;
    std::string failure;  // empty if the code is 0; otherwise why not, such as "timed out after 10s"
};

// argv[0] is searched for in PATH. The program is killed after `timeout`, or when it has printed more than 32 MiB.
ProgramResult run_program(std::vector<std::string> argv, Duration timeout, std::string_view input = {});

}  // namespace clusterd::tool
