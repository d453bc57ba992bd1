// Runs a program to its end, with a time limit and a limit on the output that is kept. The call blocks.
#pragma once

#include "clusterd/platform/os/child_process.hpp"

#include <cstdint>
#include <string>
#include <string_view>

namespace clusterd::os {

enum class ErrorOutput : std::uint8_t { merged, separate, discarded };

struct RunOptions {
    Duration timeout;
    std::size_t max_output = 64U << 10;  // The limit applies to standard output and standard error together.
    std::string_view input = {};         // The program's standard input.
    ErrorOutput errors = ErrorOutput::merged;
    // The program is killed when it exceeds `max_output`. Otherwise, the excess is dropped and the program keeps running.
    bool kill_on_excess_output = false;
    // The program's process group is killed also after a normal exit. This needs ChildOptions::own_process_group.
    bool kill_leftovers = false;
    // A killed program may hang in the kernel. A short-lived caller can leave it unreaped, so that the call returns in time.
    bool reap_after_kill = true;
};

enum class RunEnd : std::uint8_t { exited, timed_out, excess_output };

struct RunResult {
    RunEnd end = RunEnd::exited;
    ExitStatus status;
    std::string output;
    std::string errors;  // It is filled only with ErrorOutput::separate.

    bool success() const { return end == RunEnd::exited && status.success(); }
};

// Sets the child's descriptors 0, 1 and 2. It returns when the program exits, even if a process that the program started still
// has the output open. An error means that the program could not be started, and is only the system's text.
Result<RunResult> run_child(ChildOptions child, RunOptions const& options);

}  // namespace clusterd::os
