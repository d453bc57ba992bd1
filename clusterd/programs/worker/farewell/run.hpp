// Runs a Farewell (core/membership/farewell.hpp) with the real links and quorum disk, in place of a worker.
#pragma once

#include "clusterd/programs/worker/options.hpp"

namespace clusterd {

// `clusterd --clean-up` asks for this once its sweep has succeeded. `lock_fd` is the lock of the run directory.
// It logs one line with the result, and exits with status 0, because the peer takes over in either case.
[[noreturn]] void run_farewell(WorkerOptions const& options, int lock_fd);

}  // namespace clusterd
