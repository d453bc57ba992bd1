#include "clusterd/features/setup/command/remote/starting_helper.hpp"

#include "clusterd/core/model/text.hpp"
#include "clusterd/platform/os/clock.hpp"
#include "clusterd/platform/os/files.hpp"
#include "clusterd/programs/clusterctl/client/daemon.hpp"
#include "clusterd/programs/clusterctl/procedures/system_tools.hpp"

#include <fmt/format.h>

#include <sys/socket.h>

namespace clusterd::tool::setup {
namespace {

// Ctrl-C reaches every process of the terminal, but ssh must live on to carry the requests that undo the changes.
os::ChildProcess start_ignoring_the_terminal(os::ChildOptions options) {
    std::map<int, struct sigaction> saved;
    struct sigaction ignore{};
    ignore.sa_handler = SIG_IGN;
    for (int const signal : {SIGINT, SIGQUIT, SIGHUP}) ::sigaction(signal, &ignore, &saved[signal]);
    options.inherit_signals = true;
    auto process = os::ChildProcess::start(options);
    for (auto const& [signal, action] : saved) ::sigaction(signal, &action, nullptr);
    if (!process) throw Stop{exit_failed, fmt::format("{} cannot be run: {}", options.argv.front(), process.error())};
    return std::move(*process);
}

}  // namespace

std::string StartedHelper::last_error() const {
    std::string_view const text = trim_end(errors, ". \r\n");
    return text.empty() ? "there was no response" : std::string(text.substr(text.rfind('\n') + 1, 300));
}

StartingHelper::StartingHelper(os::ChildOptions options)
    : errors_(value_or_stop(os::memory_file("setup-errors"))), deadline_(boot_now() + usual_patience) {
    std::array<int, 2> ends{};
    if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends.data()) != 0) throw Stop{exit_failed, errno_text()};
    channel_ = std::make_unique<Channel>(UniqueFd(ends[0]));
    UniqueFd const helper_end(ends[1]);
    options.descriptors = {{STDIN_FILENO, ends[1]}, {STDOUT_FILENO, ends[1]}, {STDERR_FILENO, errors_.get()}};
    process_ = start_ignoring_the_terminal(std::move(options));
}

StartedHelper StartingHelper::await_greeting(std::string const& label, std::function<void(std::string const&)> const& converse) {
    while (!channel_->has_ended() && !interrupted && boot_now() < deadline_) {
        std::string const line = channel_->receive(std::chrono::milliseconds(100)).value_or("");
        if (line.ends_with(helper_greeting))
            return {std::make_unique<HelperMachine>(label, std::move(channel_), std::move(process_))};
        if (converse) converse(line);
    }
    // SIGTERM lets ssh restore the terminal after its password prompt.
    if (interrupted || !process_.wait_for(std::chrono::seconds(2))) process_.kill(SIGTERM);
    if (!process_.wait_for(std::chrono::seconds(2))) process_.kill();
    int const code = process_.reap().code;
    if (interrupted) throw Stop{exit_interrupted, "setup was interrupted"};
    return {nullptr, code, errors()};
}

void StartingHelper::send(std::string_view line, Duration patience) {
    channel_->send(line);
    deadline_ = std::max(deadline_, boot_now() + patience);
}

// The process shares the file's position.
std::string StartingHelper::errors() const {
    std::string text(64U << 10U, '\0');
    text.resize(static_cast<std::size_t>(std::max<ssize_t>(::pread(errors_.get(), text.data(), text.size(), 0), 0)));
    return text;
}

}  // namespace clusterd::tool::setup
