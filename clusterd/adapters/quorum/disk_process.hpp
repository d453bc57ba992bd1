// The quorum disk's system calls in a process of their own. A request that a device doesn't answer can't be given up: whoever made it can't end, and
// lets go of nothing it holds, until it is answered. So it is this process that waits, and clusterd-worker can die, be upgraded and be followed by another
// one while the disk hangs. The worker's disk thread asks; `clusterd-disk` does as it is told.
//
// The process ends with the worker, or with the request that it waits for. Until then it holds a lock named after the disk, by which the next worker's
// process knows that I/O may be pending at that disk; and a share of quorum.lock, for older versions, which know no other.
#pragma once

#include "clusterd/adapters/quorum/disk_file.hpp"

namespace clusterd {

// An opener of disks in such a process, which is started when there is none. `program`: clusterd-disk's path. `lock`: tells the descriptor that it is to
// hold, or -1. One thread's.
DiskOpener in_own_process(std::string program, std::function<int()> lock);

// What that process does: reads requests from `socket` until nobody asks any more. -> exit code.
int serve_disk(int socket);

}  // namespace clusterd
