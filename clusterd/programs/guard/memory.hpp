// The guard locks all its memory, but most entries of its tables stay free for ever. Their pages are released once, at the start.
//
// A released page reads as zeros without a page fault. The first write gets a new page from the kernel, which is locked from then
// on. An emergency stop must never wait for a new page, so two rules apply to a table with released pages:
//   * Code that takes a free entry writes the entry's first and last member. Assigning `{}` does that.
//   * All other code writes only to entries that are in use.
// A free entry may contain zeros instead of the default values of its type.
// The code, the stack, the heap, the list of the machine's processes and the answers that are owed are never released.
#pragma once

#include <cstddef>
#include <iterator>

namespace clusterd::guard {

// This much of each message buffer stays resident. The messages of an emergency stop are shorter.
inline constexpr std::size_t short_packet = 4096;

// Releases the pages that lie completely in the range.
void release_pages(void* begin, void* end);

// Releases the entries after the last one that is in use.
template <class Table, class IsFree>
void release_free_entries(Table& table, IsFree is_free) {
    std::size_t used = std::size(table);
    while (used > 0 && is_free(table[used - 1])) --used;
    release_pages(std::data(table) + used, std::data(table) + std::size(table));
}

// Call this after the sweep or the reload has filled the tables, and after `granted` is set in the shared memory.
void release_unused_memory();

}  // namespace clusterd::guard
