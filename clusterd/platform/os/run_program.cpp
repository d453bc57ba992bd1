#include "clusterd/platform/os/run_program.hpp"

#include "clusterd/core/model/text.hpp"
#include "config/profiles/layouts.hpp"
#include "config/text/values.hpp"

#include <fmt/format.h>

#include <unistd.h>

namespace clusterd::os {
namespace {

constexpr int program_cannot_be_run = 127;  // A shell uses the same exit code.

std::string failure_of_program(RunResult const& run, ProgramOptions const& options) {
    if (run.end == RunEnd::timed_out) return "timed out after " + format_duration(options.timeout);
    if (run.end == RunEnd::excess_output) return fmt::format("printed more than {} MiB", options.max_output >> 20U);
    if (run.success()) return {};
    std::string_view const errors = trim_end(options.errors == ErrorOutput::merged ? run.output : run.errors, "\r\n");
    if (!errors.empty()) return std::string(errors.substr(errors.rfind('\n') + 1, 300));
    if (run.status.code < 0) return fmt::format("killed by signal {}", run.status.signal);
    return fmt::format("exit code {}", run.status.code);
}

}  // namespace

std::string program_path(std::string const& name) {
    if (name.empty() || name.starts_with('/')) return name;
    for (char const* const directory : {"/usr/local/sbin/", "/usr/local/bin/", "/usr/sbin/", "/usr/bin/", "/sbin/", "/bin/"})
        if (::access((directory + name).c_str(), X_OK) == 0) return directory + name;
    for (std::string path : layouts::hidden_programs)
        if (path.ends_with("/" + name) && ::access(path.c_str(), X_OK) == 0) return path;
    return {};
}

ProgramResult run_program(std::vector<std::string> argv, ProgramOptions const& options) {
    std::string const program = argv.at(0);
    if (!options.searches_path) argv[0] = program_path(program);
    if (!options.searches_path && argv[0].empty()) return {program_cannot_be_run, {}, {}, program + " is not installed"};
    ChildOptions child{.argv = std::move(argv), .parent_death_signal = options.ends_with_caller ? SIGTERM : 0};
    if (options.locale != nullptr) child.environment = environment_with({std::string("LC_ALL=") + options.locale});
    auto run = run_child(std::move(child), {.timeout = options.timeout,
                                            .max_output = options.max_output,
                                            .input = options.input,
                                            .errors = options.errors,
                                            .kill_on_excess_output = true,
                                            .reap_after_kill = !options.ends_with_caller});
    if (!run) return {program_cannot_be_run, {}, {}, fmt::format("{} cannot be run: {}", program, run.error())};
    std::string failure = failure_of_program(*run, options);
    int const code = run->end == RunEnd::exited ? run->status.code : -1;
    return {code, std::move(run->output), std::move(run->errors), std::move(failure)};
}

Result<std::string> output_of(std::vector<std::string> argv, ProgramOptions const& options) {
    std::string const program = argv.at(0);
    ProgramResult result = run_program(std::move(argv), options);
    if (result.code == 0) return std::move(result.out);
    bool const names_program = result.failure.starts_with(program + " ");
    return Error{names_program ? result.failure : fmt::format("{} failed: {}", program, result.failure)};
}

}  // namespace clusterd::os
