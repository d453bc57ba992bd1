// Commands for root's podman and Docker on this machine. All functions block.
#pragma once

#include "clusterd/core/model/result.hpp"
#include "clusterd/core/model/time.hpp"

#include <string>
#include <vector>

namespace clusterd::machine {

inline constexpr char docker_socket[] = "/var/run/docker.sock";

// False also for a Docker whose daemon does not run, and for the command `docker` that only stands for podman.
bool has_engine(std::string const& engine);

// The standard output, which has at most 32 MiB.
Result<std::string> ask_engine(std::string const& engine, std::vector<std::string> arguments,
                               Duration timeout = std::chrono::minutes(2));

}  // namespace clusterd::machine
