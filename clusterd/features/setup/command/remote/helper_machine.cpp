#include "clusterd/features/setup/command/remote/helper_machine.hpp"

#include "clusterd/platform/os/clock.hpp"
#include "clusterd/programs/clusterctl/client/daemon.hpp"
#include "clusterd/programs/clusterctl/procedures/terminal_pair.hpp"

#include <fmt/format.h>

#include <condition_variable>

namespace clusterd::tool::setup {

HelperMachine::HelperMachine(std::string label, std::unique_ptr<Channel> channel, os::ChildProcess process)
    : channel_(std::move(channel)), process_(std::move(process)) {
    name = std::move(label);
    keepalive_ = std::jthread([this](std::stop_token const& stop) {
        std::mutex mutex;
        std::unique_lock lock(mutex);
        std::condition_variable_any timer;
        while (!timer.wait_for(lock, stop, std::chrono::seconds(2), [&] { return stop.stop_requested(); })) channel_->send("");
    });
}

HelperMachine::~HelperMachine() {
    keepalive_.request_stop();
    channel_->finish_sending();
    keepalive_.join();
    // A helper that is still undoing its changes must not be killed.
    if (process_ && !process_.wait_for(std::chrono::seconds(2))) process_.detach();
}

std::string HelperMachine::ask(HelperRequest request) {
    throw_if_interrupted();
    request.id = ++last_id_;
    Instant const deadline = boot_now() + std::chrono::minutes(10);
    lost_ = lost_ || !channel_->send(request_line(request));
    while (!lost_) {
        throw_if_interrupted();
        auto const line = channel_->receive(std::chrono::milliseconds(100));
        lost_ = channel_->has_ended() || boot_now() > deadline;
        if (!line) continue;
        auto response = parse_response_line(*line);
        if (!response || response->id == 0)
            throw Stop{exit_failed,
                       fmt::format("{} has a different version of clusterd ({}). Install the same package on all machines", name,
                                   response ? response->error : response.error())};
        // An older id belongs to a request that was interrupted.
        if (response->id != request.id) continue;
        if (response->error.empty()) return std::move(response->text);
        throw Stop{response->refused ? exit_refused : exit_failed, fmt::format("on {}, {}", name, response->error)};
    }
    // The helper must notice the loss too, even if only this direction is broken.
    keepalive_.request_stop();
    channel_->finish_sending();
    throw Stop{exit_failed, "the connection to " + name + " was lost"};
}

}  // namespace clusterd::tool::setup
