// The releases of clusterd, for saying since when a part of the configuration exists.
#pragma once

#include <cstdint>

namespace clusterd {

// Each value is the release's minor version.
enum class Release : std::uint8_t { v0_1 = 1, v0_2, v0_3, v0_4, v0_5, v0_6, v0_7 };

inline constexpr Release this_release = Release::v0_7;

}  // namespace clusterd
