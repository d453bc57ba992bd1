// The releases of clusterd, for saying since when a part of the configuration exists.
#pragma once

#include <cstdint>

namespace clusterd {

// Each value is the release's minor version.
enum class Release : std::uint8_t { v0_7 = 7, v0_8 };

inline constexpr Release oldest_peer = Release::v0_7;  // The oldest release that can form a pair with this one.
inline constexpr Release this_release = Release::v0_8;

}  // namespace clusterd
