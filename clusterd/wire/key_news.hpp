// What the nodes tell each other about the cluster's key, as lines on the sync channel; and what the API tells of it. No key stands in any of
// them in the clear: a key is named by eight bytes that are derived from it, and a new one travels sealed to a box of this process of the peer's.
#pragma once

#include "clusterd/core/model/result.hpp"
#include "clusterd/wire/key.hpp"

#include <array>
#include <optional>
#include <string>
#include <string_view>

namespace clusterd {

using KeyName = std::array<std::uint8_t, 8>;
KeyName name_of(Key const& cluster_key);
std::string to_hex(KeyName const& name);

// A pair of keys for one thing: to be sent a secret. Even who has the cluster's old key and recorded all traffic can't open what it was sent.
struct KeyBox {
    std::array<std::uint8_t, 32> open{}, secret{};
};
KeyBox new_key_box();

struct KeyNews {
    KeyStage stage = KeyStage::one;
    KeyName key{}, other{};    // `other`: zero where the stage is one
    bool disk_sealed = false;  // all that this node has on the quorum disk is sealed with `key`, and stays so
    std::array<std::uint8_t, 32> box{};  // the open half
    bool operator==(KeyNews const&) const = default;
    bool accepts(KeyName const& name) const { return key == name || (stage != KeyStage::one && other == name); }
};
std::string key_news_line(KeyNews const& news);
std::string new_key_line(Key const& fresh, std::array<std::uint8_t, 32> const& box);

// What a line says; neither: it isn't about keys, or can't be read.
struct KeyLine {
    bool about_keys = false;
    std::optional<KeyNews> news;
    std::optional<Key> fresh;
};
KeyLine parse_key_line(std::string_view line, KeyBox const& box);

// GET /v1/key
struct KeyInfo {
    std::string key;             // its name, in hex
    bool changing = false;       // two are accepted
    std::string waits_for;       // while it changes: what for, and what to do; may be empty
    bool operator==(KeyInfo const&) const = default;
};
std::string key_info_json(KeyInfo const& info);
Result<KeyInfo> parse_key_info(std::string_view json);

}  // namespace clusterd
