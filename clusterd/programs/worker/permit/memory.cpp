#include "clusterd/programs/worker/permit/memory.hpp"

#include <malloc.h>
#include <sys/mman.h>

namespace clusterd {

bool lock_memory() { return mlockall(MCL_CURRENT | MCL_FUTURE | MCL_ONFAULT) == 0; }

void give_memory_back() {
    munlockall();  // what is locked can't be given back
    malloc_trim(0);
    lock_memory();
}

}  // namespace clusterd
