// The job "mirror-position": it writes a position through the mounted filesystem, and reads positions from the disk below DRBD.
#pragma once

#include "clusterd/programs/agent/jobs/job_channel.hpp"

#include <cstdint>

namespace clusterd::mirrors {

void run_position_job(JobChannel& channel);

// It is 0 if the block holds no position. It throws std::runtime_error if the disk cannot be read.
std::int64_t position_number_on(std::string const& disk, std::int64_t offset);

}  // namespace clusterd::mirrors
