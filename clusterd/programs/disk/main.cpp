// clusterd-disk: opens, reads and writes the quorum disk for clusterd-worker (quorum/disk_process.hpp says why). Started by that one only, with its
// socket as descriptor 3 and its quorum.lock as 4. Ends when nobody asks any more.
#include "clusterd/adapters/quorum/disk_process.hpp"
#include "clusterd/platform/os/relocation_tables.hpp"

#include <cstdio>
#include <exception>
#include <malloc.h>
#include <sched.h>
#include <sys/mman.h>

namespace {

// Small as it is, it would be allowed to lock what it has where the limit is 8 MiB, and then get no memory for a large configuration.
void lock_memory() {
    constexpr std::size_t wanted = 64u << 20;
    if (mlockall(MCL_CURRENT | MCL_FUTURE | MCL_ONFAULT) != 0) return;
    void* const room = mmap(nullptr, wanted, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    if (room == MAP_FAILED) munlockall();
    else munmap(room, wanted);
}

}  // namespace

int main(int count, char** words) {
    if (count != 2 || std::string_view(words[1]) != "3") {
        std::fprintf(stderr, "clusterd-disk is started by clusterd-worker. Do not run clusterd-disk manually\n");
        return 2;
    }
    clusterd::os::release_relocation_tables();
    // As prompt as the worker that waits for it. What isn't granted, that one has said.
    lock_memory();
    sched_param const priority{.sched_priority = 10};
    (void)sched_setscheduler(0, SCHED_RR | SCHED_RESET_ON_FORK, &priority);
    (void)mallopt(M_MMAP_THRESHOLD, 128 << 10);  // fixed: what a large decision took goes back at once
    try {
        return clusterd::serve_disk(3);
    } catch (std::exception const& e) {
        std::fprintf(stderr, "clusterd-disk: %s\n", e.what());
        return 70;
    }
}
