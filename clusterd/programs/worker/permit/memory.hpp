// The worker's memory: locked, so that it is never late because of a page that was swapped out; and given back once a burst is over.
#pragma once

namespace clusterd {

// False: it isn't granted (errno says why).
bool lock_memory();

// What was free in the heap goes back to the machine: a configuration of thousands of resources takes more while it is read than afterwards.
// Measured: 5 ms after one of 10,000, and 9 of 31 MiB.
void give_memory_back();

}  // namespace clusterd
