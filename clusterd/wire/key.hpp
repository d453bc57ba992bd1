// The key that the pair shares, and what is derived from it. Whoever has it is a node of the cluster; so the file that holds it is
// 0600, and anything else is refused before the daemon does anything.
#pragma once

#include "clusterd/core/model/result.hpp"

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace clusterd {

struct Key {
    std::array<std::uint8_t, 32> bytes{};
    bool operator==(Key const&) const = default;
};

// The keys of a node. Only while the cluster's key is being changed (programs/worker/peer/key_change.hpp) there are two: `key` seals, and both open.
enum class KeyStage : std::uint8_t {
    one,       // `other` means nothing
    prepared,  // `other` is the next key
    changed,   // `other` is the one before
};
struct KeyRing {
    Key key;
    KeyStage stage = KeyStage::one;
    Key other;
    bool two() const { return stage != KeyStage::one; }
    bool operator==(KeyRing const&) const = default;
};

// No key is used for two things: each purpose has one derived from the cluster's.
enum class Purpose : std::uint8_t { heartbeat = 1, sync = 2, quorum_disk = 3, name = 4, tunnel_a = 10, tunnel_b = 11, area_keys = 12 };
Key subkey(Key const& cluster_key, Purpose purpose);
KeyRing subkeys(KeyRing const& ring, Purpose purpose);
// What `open(Key const&)` makes of something sealed: with the key that seals, or else with the other one. Its error is of the first.
template <class Open>
auto with_either(KeyRing const& ring, Open open) {
    auto opened = open(ring.key);
    if (opened || !ring.two()) return opened;
    auto by_other = open(ring.other);
    return by_other ? by_other : opened;
}

// The key file holds 64 hex characters and a newline; while the key is being changed a second line, `next` or `previous` and that key.
// platform/os/key_file.hpp reads and writes the file.
std::optional<KeyRing> parse_key_file(std::string_view text);
std::string key_file_text(KeyRing const& ring);

Key random_key();
std::string new_key_text();  // what a new key file holds

}  // namespace clusterd
