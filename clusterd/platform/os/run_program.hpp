// Runs a tool, and returns its output or the reason for its failure. All calls block.
//
// A caller that needs its own environment, descriptors or process group uses run_child.hpp instead.
#pragma once

#include "clusterd/platform/os/run_child.hpp"

namespace clusterd::os {

// The path of an installed program, or an empty text. It does not depend on the caller's PATH.
std::string program_path(std::string const& name);

struct ProgramOptions {
    // The program is killed after `timeout`, or when it has printed more than `max_output`.
    Duration timeout = std::chrono::minutes(1);
    std::size_t max_output = 32U << 20U;
    std::string_view input = {};
    ErrorOutput errors = ErrorOutput::separate;
    char const* locale = nullptr;  // The value of LC_ALL, if it is not the caller's.
    bool searches_path = true;     // Otherwise, program_path() finds the program.
    // The program gets SIGTERM when the calling thread ends, and is not awaited after a kill, because it may hang on a disk.
    // This suits a command, but not a process that lives long or has entered another PID namespace.
    bool ends_with_caller = true;
};

// For a quick question to one of the system's tools, whose output is parsed.
inline constexpr ProgramOptions system_query{
    .timeout = std::chrono::seconds(20), .locale = "C", .searches_path = false, .ends_with_caller = false};

struct ProgramResult {
    int code = -1;  // It is -1 if the program did not exit by itself, and 127 if it cannot be run.
    std::string out, err;
    std::string failure;  // It is empty if the code is 0. Otherwise it says why not, such as "timed out after 10s".

    // The output, if the program has exited with a code of at most `worst_code`.
    std::optional<std::string> output(int worst_code = 0) && {
        return code >= 0 && code <= worst_code ? std::optional(std::move(out)) : std::nullopt;
    }
};

ProgramResult run_program(std::vector<std::string> argv, ProgramOptions const& options);

// The output of a program that has succeeded. The error is "PROGRAM failed: REASON".
Result<std::string> output_of(std::vector<std::string> argv, ProgramOptions const& options);

}  // namespace clusterd::os
