// See child_program.hpp.
#include "clusterd/adapters/actions/child_program.hpp"

#include "clusterd/core/model/text.hpp"
#include "clusterd/platform/os/run_child.hpp"
#include "config/text/values.hpp"

#include <fmt/format.h>

#include <csignal>

namespace clusterd::tool {
namespace {

constexpr std::size_t most_program_output = 32U << 20U;
constexpr int program_cannot_be_run = 127;  // A shell uses the same exit code.

std::string failure_of_program(os::RunResult const& run, Duration timeout) {
    if (run.end == os::RunEnd::timed_out) return "timed out after " + format_duration(timeout);
    if (run.end == os::RunEnd::excess_output) return "printed more than 32 MiB";
    if (run.success()) return {};
    std::string_view const errors = trim_end(run.errors, "\r\n");
    if (!errors.empty()) return std::string(errors.substr(errors.rfind('\n') + 1, 300));
    if (run.status.code < 0) return fmt::format("killed by signal {}", run.status.signal);
    return fmt::format("exit code {}", run.status.code);
}

}  // namespace

ProgramResult run_program(std::vector<std::string> argv, Duration timeout, std::string_view input) {
    std::string const program = argv.at(0);
    // A killed program is not awaited, because it may hang in the kernel, for example on a disk.
    os::RunOptions const limits{.timeout = timeout,
                                .max_output = most_program_output,
                                .input = input,
                                .errors = os::ErrorOutput::separate,
                                .kill_on_excess_output = true,
                                .reap_after_kill = false};
    auto run = os::run_child({.argv = std::move(argv), .parent_death_signal = SIGTERM}, limits);
    if (!run) return {program_cannot_be_run, {}, {}, fmt::format("{} cannot be run: {}", program, run.error())};
    std::string failure = failure_of_program(*run, timeout);
    int const code = run->end == os::RunEnd::exited ? run->status.code : -1;
    return {code, std::move(run->output), std::move(run->errors), std::move(failure)};
}

}  // namespace clusterd::tool
