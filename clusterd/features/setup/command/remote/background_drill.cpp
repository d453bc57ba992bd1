#include "clusterd/features/setup/command/remote/background_drill.hpp"

#include "clusterd/platform/os/files.hpp"
#include "clusterd/programs/clusterctl/procedures/system_tools.hpp"

namespace clusterd::tool::setup {

BackgroundDrill::BackgroundDrill(std::string const& group, bool hard)
    : output_(value_or_stop(os::memory_file("drill-output"))), errors_(value_or_stop(os::memory_file("drill-errors"))) {
    std::vector<std::string> arguments{"--reason", "test by clusterctl setup", "drill", group, "--yes"};
    if (hard) arguments.emplace_back("--hard");
    process_ = value_or_stop(os::ChildProcess::start(
        {.argv = clusterctl_command(arguments),
         .descriptors = {{STDIN_FILENO, os::null_device}, {STDOUT_FILENO, output_.get()}, {STDERR_FILENO, errors_.get()}},
         .own_process_group = true,
         .parent_death_signal = SIGTERM}));
}

BackgroundDrill::~BackgroundDrill() {
    if (!process_) return;
    process_.kill(SIGTERM);
    // A drill does not react before the permit has expired, and setup allows a permit of at most a minute.
    process_.wait_for(std::chrono::seconds(90));
}

std::optional<DrillOutput> BackgroundDrill::poll() {
    if (!process_.wait_for(Duration{0})) return std::nullopt;
    bool const succeeded = process_.reap().success();
    int const fd = succeeded ? output_.get() : errors_.get();
    ::lseek(fd, 0, SEEK_SET);
    std::string const text = value_or_stop(os::read_up_to(fd, longest_setup_line));
    if (!succeeded) throw clusterctl_failure(text, "'clusterctl drill' was killed");
    return value_or_stop(parse_drill_output(text));
}

}  // namespace clusterd::tool::setup
