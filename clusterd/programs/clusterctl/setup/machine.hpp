// Setup's connection to the helper on one machine, and the three ways to get one: locally, over ssh, and through `clusterctl join`.
#pragma once

#include "clusterd/platform/os/child_process.hpp"
#include "clusterd/programs/clusterctl/setup/channel.hpp"
#include "clusterd/programs/clusterctl/setup/dialog.hpp"
#include "clusterd/programs/clusterctl/setup/messages.hpp"

#include <memory>
#include <thread>

namespace clusterd::tool::setup {

class Machine {
public:
    // The helper has already sent its greeting. `process` is the helper or ssh, if setup started one.
    Machine(std::string label, std::unique_ptr<Channel> channel, os::ChildProcess process = {});
    // Closes the connection. The helper then undoes the changes that were not kept.
    ~Machine();

    // Throws Stop, with this machine's name in the message, if the action fails, the connection is lost or the user interrupts.
    Response call(Request request);
    // The same, but an interruption is ignored. It is for the requests that end a setup.
    Response call_to_the_end(Request request);

    bool is_lost() const { return lost_; }

    std::string name;
    bool was_told_to_keep = false;

private:
    Response exchange(Request request, bool interruptible);

    std::unique_ptr<Channel> channel_;
    os::ChildProcess process_;
    std::int64_t last_id_ = 0;
    bool lost_ = false;
    std::jthread keepalive_;
};

std::unique_ptr<Machine> connect_locally();

struct ConnectOptions {
    bool join = false;  // ssh is not tried.
    Duration join_timeout{};
    bool beside_daemon = false;  // clusterd may have the links' port, so `clusterctl join` needs another one.
};
// Tries ssh. If ssh cannot log in and a user is there to run `clusterctl join`, it prints that command and waits.
std::unique_ptr<Machine> connect_to(std::string const& host, ConnectOptions const& options, Dialog const& dialog);

// The connection of `clusterctl join` to a waiting setup.
std::unique_ptr<Channel> connect_to_setup(std::string const& host, int port, std::string const& code);

}  // namespace clusterd::tool::setup
