// What can be wrong with the storage below one node's copy of a group's data (docs/internals/storage-faults.md).
#pragma once

#include <cstdint>

namespace clusterd {

// A later value is the worse fault.
enum class StorageFault : std::uint8_t { none, full, stalled, failed };

// Whether the standby is far slower than the owner's storage, and whether writes still wait for it (copies/standby_cost.hpp).
enum class StandbyPace : std::uint8_t { normal, slow, given_up };

// In CopyView::properties: the server may be silent only because it waits for its disk.
inline constexpr char const* storage_stalled_key = "storage-stalled";

}  // namespace clusterd
