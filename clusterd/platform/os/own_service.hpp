#pragma once

#include "clusterd/platform/os/unit_files.hpp"

namespace clusterd::os {

// A daemon that a test or the demo has started is not, and must leave the machine's units, accounts and containers alone.
inline bool is_system_service() {
    return unit_files::read_text("/proc/self/cgroup").find("/clusterd.service") != std::string::npos;
}

}  // namespace clusterd::os
