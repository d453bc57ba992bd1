// Accepts clients, and connects their sessions to the daemon's status. Everything runs on one thread.
#pragma once

#include "clusterd/programs/sentinel/directory.hpp"

#include <functional>

namespace clusterd::sentinel {

struct ServerSettings {
    std::string address = "0.0.0.0";
    std::uint16_t port = 26379;
    std::string password;  // If it is empty, clients need none.
    std::string socket = "/run/clusterd/clusterd.sock";
    int interval_ms = 100;
    Naming naming;
};

// Runs until SIGTERM or SIGINT. `listening` is called once with the port. Throws if the port cannot be opened.
void serve(ServerSettings const& settings, std::function<void(std::uint16_t)> const& listening);

}  // namespace clusterd::sentinel
