// The encryption of the connection between `clusterctl setup` and `clusterctl join`.
//
// Each side sends a new X25519 public key. The keys of the two directions are derived from the key exchange and from the one-time
// code, which has 128 random bits. Only a side that knows the code can therefore seal or open a line, and somebody who learns the
// code afterwards cannot decrypt a recording. The nonce counts the lines, so no line can be dropped, repeated or reordered.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace clusterd::tool::setup {

// Four groups of eight hexadecimal digits.
std::string new_join_code();
bool is_join_code(std::string_view text);

class JoinCipher {
public:
    enum class Side : std::uint8_t { setup, join };
    explicit JoinCipher(Side side);

    // The first line of each side, which is not encrypted.
    std::string hello() const;
    // Returns false if the line is not a hello. A wrong code shows only when the first line is opened.
    bool accept_hello(std::string_view line, std::string_view code);

    std::string seal(std::string_view line);
    std::optional<std::string> open(std::string_view sealed);

private:
    using Bytes = std::array<std::uint8_t, 32>;
    Side side_;
    Bytes public_key_{}, secret_key_{}, sending_key_{}, receiving_key_{};
    std::uint64_t sent_ = 0, received_ = 0;
};

}  // namespace clusterd::tool::setup
