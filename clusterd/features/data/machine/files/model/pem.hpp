// Recognises certificates and keys that were cut off. It checks the framing of PEM, and not what the blocks mean.
#pragma once

#include <cstdint>
#include <string_view>

namespace clusterd::files {

inline constexpr std::size_t largest_pem = 1U << 20U;

enum class PemState : std::uint8_t { none, whole, damaged };

PemState pem_state(std::string_view text);
// Whether a file must not change like this. `before` is empty for a new file.
bool damages_pem(std::string_view path, std::string_view before, std::string_view after);

}  // namespace clusterd::files
