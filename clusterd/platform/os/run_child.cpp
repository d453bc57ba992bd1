#include "clusterd/platform/os/run_child.hpp"

#include "clusterd/core/model/text.hpp"
#include "clusterd/platform/os/clock.hpp"
#include "clusterd/platform/os/files.hpp"

#include <fcntl.h>
#include <poll.h>
#include <unistd.h>
#include <algorithm>
#include <utility>

namespace clusterd::os {
namespace {

struct OutputBudget {
    std::size_t left = 0;
    bool exceeded = false;
};

// One output stream of the child.
struct OutputPipe {
    UniqueFd reader;
    UniqueFd writer;
    std::string text;

    bool open() {
        int ends[2];
        if (::pipe2(ends, O_CLOEXEC) != 0) return false;
        reader.reset(ends[0]);
        writer.reset(ends[1]);
        return ::fcntl(reader.get(), F_SETFL, O_NONBLOCK) == 0;
    }

    // Reads at most the content of a full pipe of the largest usual size, so that a fast writer cannot delay the timeout.
    void collect(OutputBudget& budget) {
        constexpr std::size_t largest_pipe = 1U << 20;
        char buffer[8192];
        for (std::size_t total = 0; reader && total < largest_pipe;) {
            ssize_t const count = ::read(reader.get(), buffer, sizeof buffer);
            if (count == 0) reader.reset();
            if (count <= 0) return;
            auto const size = static_cast<std::size_t>(count);
            std::size_t const kept = std::min(size, budget.left);
            text.append(buffer, kept);
            budget.left -= kept;
            budget.exceeded = budget.exceeded || kept < size;
            total += size;
        }
    }
};

RunEnd collect_until_end(ChildProcess const& child, OutputPipe& output, OutputPipe& errors, RunOptions const& options) {
    constexpr int polling_interval_ms = 2;
    Instant const deadline = boot_now() + options.timeout;
    OutputBudget budget{options.max_output};
    for (;;) {
        // The exit is checked first, so that the last output is collected after it.
        bool const exited = child.wait_for(Duration{0});
        output.collect(budget);
        errors.collect(budget);
        if (budget.exceeded && options.kill_on_excess_output) return RunEnd::excess_output;
        if (exited) return RunEnd::exited;
        int const left_ms = ms_left(deadline);
        if (left_ms == 0) return RunEnd::timed_out;
        pollfd events[] = {{child.exit_fd(), POLLIN, 0}, {output.reader.get(), POLLIN, 0}, {errors.reader.get(), POLLIN, 0}};
        ::poll(events, std::size(events), child.exit_fd() >= 0 ? left_ms : std::min(left_ms, polling_interval_ms));
    }
}

}  // namespace

Result<RunResult> run_child(ChildOptions child, RunOptions const& options) {
    // The input is a file, so that neither side waits for the other.
    auto const input = options.input.empty() ? Result<UniqueFd>(UniqueFd()) : memory_file("input", options.input);
    if (!input) return input.failure();
    OutputPipe output;
    OutputPipe errors;
    if (!output.open() || (options.errors == ErrorOutput::separate && !errors.open())) return Error{errno_text()};
    child.descriptors[STDIN_FILENO] = *input ? input->get() : null_device;
    child.descriptors[STDOUT_FILENO] = output.writer.get();
    child.descriptors[STDERR_FILENO] = errors.writer ? errors.writer.get() : output.writer.get();
    if (options.errors == ErrorOutput::discarded) child.descriptors[STDERR_FILENO] = null_device;
    auto process = ChildProcess::start(child);
    if (!process) return process.failure();
    output.writer.reset();
    errors.writer.reset();

    RunResult result;
    result.end = collect_until_end(*process, output, errors, options);
    if (result.end != RunEnd::exited || options.kill_leftovers) process->kill();
    if (result.end == RunEnd::exited || options.reap_after_kill) result.status = process->reap();
    process->detach();
    result.output = std::move(output.text);
    result.errors = std::move(errors.text);
    return result;
}

}  // namespace clusterd::os
