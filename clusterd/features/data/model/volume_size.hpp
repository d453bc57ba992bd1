// How large a group's volume is at first, and when it grows. docs/reference/types/mirror.md has the rules. Pure.
#pragma once

#include "clusterd/features/data/model/messages/mirror_step.hpp"

#include <algorithm>

namespace clusterd {

inline constexpr int percent_for_early_growth = 25, percent_for_growth = 50, percent_for_warning = 75;
// ext4 never uses a last block group that is too small for its own tables, so such a rest is no interrupted growth.
inline constexpr std::int64_t unusable_end_bytes = 12 * mirror_file_unit;

inline int percent_used(std::int64_t total, std::int64_t free) {
    return total > 0 ? static_cast<int>(100.0 * static_cast<double>(total - free) / static_cast<double>(total)) : 0;
}

// A multiple of LVM's usual extent.
inline std::int64_t in_growth_units(std::int64_t bytes) {
    constexpr std::int64_t unit = 4 * mirror_file_unit;
    return std::max<std::int64_t>(bytes, 0) / unit * unit;
}

// What both nodes have.
inline MirrorRoom common_room(MirrorRoom const& one, MirrorRoom const& two) {
    return {std::min(one.ceiling, two.ceiling), std::min(one.limit, two.limit)};
}

// DRBD copies every block of a new logical volume, but none of a new file.
inline std::int64_t first_volume_size(std::int64_t needed, MirrorRoom const& room, bool is_file) {
    return std::max(needed, in_growth_units(std::min(room.ceiling / 4, std::int64_t{is_file ? 100 : 16} << 30)));
}

// It is `size` if no useful step is left. `sharers` counts the mirrors that grow. The steps are limited so that each ends soon.
inline std::int64_t next_volume_size(std::int64_t size, std::int64_t most, std::int64_t sharers, bool is_file) {
    constexpr std::int64_t smallest_step = 16 * mirror_file_unit;
    std::int64_t const step = in_growth_units(std::min({size, (most - size) / sharers, std::int64_t{is_file ? 100 : 8} << 30}));
    return step < smallest_step ? size : size + step;
}

}  // namespace clusterd
