#include "clusterd/platform/os/relocation_tables.hpp"

#include <link.h>
#include <sys/mman.h>
#include <unistd.h>
#include <algorithm>
#include <cstdint>
#include <span>

namespace clusterd::os {
namespace {

using Segment = ElfW(Phdr);
using DynamicEntry = ElfW(Dyn);

struct AddressRange {
    std::uintptr_t begin = 0;
    std::size_t size = 0;
};

AddressRange relocation_table_of(dl_phdr_info const& object) {
    AddressRange table;
    for (Segment const& segment : std::span(object.dlpi_phdr, object.dlpi_phnum)) {
        if (segment.p_type != PT_DYNAMIC) continue;
        // NOLINTNEXTLINE(performance-no-int-to-ptr)
        auto const* entry = reinterpret_cast<DynamicEntry const*>(object.dlpi_addr + segment.p_vaddr);
        for (; entry->d_tag != DT_NULL; ++entry) {
            if (entry->d_tag == DT_RELA) table.begin = entry->d_un.d_ptr;
            if (entry->d_tag == DT_RELASZ) table.size = entry->d_un.d_val;
        }
    }
    return table;
}

// Only a page that was never written can be read from its file again. The test also fails where the loader leaves an offset instead
// of an address in the dynamic section.
bool is_in_read_only_segment(dl_phdr_info const& object, AddressRange range) {
    return std::ranges::any_of(std::span(object.dlpi_phdr, object.dlpi_phnum), [&](Segment const& segment) {
        std::uintptr_t const begin = object.dlpi_addr + segment.p_vaddr;
        return segment.p_type == PT_LOAD && (segment.p_flags & PF_W) == 0 && range.begin >= begin &&
               range.begin + range.size <= begin + segment.p_filesz;
    });
}

std::size_t release_whole_pages(AddressRange range) {
    auto const page = static_cast<std::uintptr_t>(::sysconf(_SC_PAGESIZE));
    std::uintptr_t const begin = (range.begin + page - 1) / page * page;
    std::uintptr_t const end = (range.begin + range.size) / page * page;
    // NOLINTNEXTLINE(performance-no-int-to-ptr)
    return begin < end && ::madvise(reinterpret_cast<void*>(begin), end - begin, MADV_DONTNEED) == 0 ? end - begin : 0;
}

}  // namespace

std::size_t release_relocation_tables() {
    std::size_t released = 0;
    ::dl_iterate_phdr(
        [](dl_phdr_info* object, std::size_t, void* sum) {
            AddressRange const table = relocation_table_of(*object);
            if (is_in_read_only_segment(*object, table)) *static_cast<std::size_t*>(sum) += release_whole_pages(table);
            return 0;
        },
        &released);
    return released;
}

}  // namespace clusterd::os
