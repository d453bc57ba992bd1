// Amounts of storage as users type and read them. Pure.
#pragma once

#include "clusterd/core/model/result.hpp"

#include <cstdint>
#include <string>
#include <string_view>

namespace clusterd {

// "500M", "20G" or "1TiB", in bytes. The units are powers of 1024, and the result is a positive multiple of 1 MiB.
Result<std::int64_t> parse_size(std::string_view text);
// "64.0 MiB" or "1.5 GiB".
std::string disk_size_text(std::int64_t bytes);

}  // namespace clusterd
