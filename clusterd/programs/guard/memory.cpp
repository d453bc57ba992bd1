// See memory.hpp.
#include "clusterd/programs/guard/memory.hpp"

#include "clusterd/programs/guard/freeze.hpp"
#include "clusterd/programs/guard/guard.hpp"

#include <sys/mman.h>

namespace clusterd::guard {

void release_pages(void* begin, void* end) {
    auto const page = static_cast<std::size_t>(sysconf(_SC_PAGESIZE));
    std::size_t const before_first_page = (page - reinterpret_cast<std::uintptr_t>(begin) % page) % page;
    auto const bytes = static_cast<std::size_t>(static_cast<char*>(end) - static_cast<char*>(begin));
    if (bytes < before_first_page + page) return;
    char* const first = static_cast<char*>(begin) + before_first_page;
    std::size_t const size = (bytes - before_first_page) / page * page;

    munlock(first, size);  // The kernel refuses to release locked pages.
    madvise(first, size, MADV_DONTNEED);
    bool const must_be_locked = (g.shared->granted.load() & granted_mlock) != 0;
    if (must_be_locked && mlock2(first, size, MLOCK_ONFAULT) != 0) mlock(first, size);
    // A read maps the kernel's page of zeros, which takes no memory.
    for (std::size_t offset = 0; offset < size; offset += page) {
        [[maybe_unused]] char const zero = *static_cast<char const volatile*>(first + offset);
    }
}

void release_unused_memory() {
    release_free_entries(g.processes, [](Process const& process) { return process.pid == 0; });
    release_free_entries(g.addresses, [](OwnedAddress const& owned) { return owned.address.empty(); });
    release_free_entries(g.cgroups, [](OwnedCgroup const& owned) { return owned.resource.empty(); });
    release_free_entries(g.mounts, [](OwnedMount const& owned) { return owned.point.empty(); });
    release_free_entries(g.armed, [](Name const& resource) { return resource.empty(); });
    release_free_objects();
    release_free_freezables();
    release_sweep_tables();
    release_request_buffers();
    release_answer_buffer();
}

}  // namespace clusterd::guard
