// Reads the facts about this machine, and measures it. Nothing is changed. Each function throws Stop if it fails.
#pragma once

#include "clusterd/features/setup/command/facts.hpp"

namespace clusterd::tool::setup {

MachineFacts inspect_machine(std::vector<std::string> const& units, std::vector<std::string> const& users);

// Sets `disk_sync` and `scheduling`.
Delays measure_machine_delays();

struct DiskFacts {
    std::uint64_t bytes = 0;
    std::string content;  // It is empty if the disk holds no data.
    Duration read_time{};
};
DiskFacts inspect_quorum_disk(std::string const& path);

// Asks the device for the power state of its node, and never switches anything.
void check_fence_device(std::string const& agent, std::vector<std::string> const& parameters);

}  // namespace clusterd::tool::setup
