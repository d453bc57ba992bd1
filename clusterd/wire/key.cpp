// See key.hpp.
#include "clusterd/wire/key.hpp"

#include "clusterd/core/model/text.hpp"

#include <sodium.h>
#include <cstdlib>
#include <optional>
#include <string_view>
#include <utility>

namespace clusterd {
namespace {

constexpr std::pair<std::string_view, KeyStage> second_words[] = {{"next ", KeyStage::prepared}, {"previous ", KeyStage::changed}};

std::string_view without_blanks(std::string_view text) { return trim_end(text, "\n\r "); }

std::optional<Key> key_in(std::string_view text) {
    Key key;
    std::size_t size = 0;
    bool const good = text.size() == 2 * key.bytes.size() &&
                      sodium_hex2bin(key.bytes.data(), key.bytes.size(), text.data(), text.size(), nullptr, &size, nullptr) == 0 && size == key.bytes.size();
    return good ? std::optional<Key>(key) : std::nullopt;
}

std::string line_of(Key const& key) {
    std::string text(2 * key.bytes.size() + 1, '\0');
    sodium_bin2hex(text.data(), text.size(), key.bytes.data(), key.bytes.size());
    text.back() = '\n';
    return text;
}

}  // namespace

Key subkey(Key const& cluster_key, Purpose purpose) {
    static_assert(sizeof(Key::bytes) == crypto_kdf_KEYBYTES);
    // Every user of the key comes through here first; without it libsodium works, but with its slowest code. Idempotent.
    if (sodium_init() < 0) std::abort();  // no entropy or no memory: nothing may go on
    Key key;
    crypto_kdf_derive_from_key(key.bytes.data(), key.bytes.size(), static_cast<std::uint64_t>(purpose), "clusterd",
                               cluster_key.bytes.data());
    return key;
}

KeyRing subkeys(KeyRing const& ring, Purpose purpose) {
    return {subkey(ring.key, purpose), ring.stage, ring.two() ? subkey(ring.other, purpose) : Key{}};
}

std::optional<KeyRing> parse_key_file(std::string_view text) {
    text = without_blanks(text);
    auto const end = text.find('\n');
    auto const first = key_in(without_blanks(text.substr(0, end)));
    if (!first) return std::nullopt;
    KeyRing ring{*first, KeyStage::one, {}};
    if (end == std::string_view::npos) return ring;
    std::string_view const second = text.substr(end + 1);
    for (auto const& [word, stage] : second_words) {
        if (!second.starts_with(word)) continue;
        auto const other = key_in(second.substr(word.size()));
        if (!other) return std::nullopt;
        ring.stage = stage;
        ring.other = *other;
        return ring;
    }
    return std::nullopt;
}

Key random_key() {
    Key key;
    randombytes_buf(key.bytes.data(), key.bytes.size());
    return key;
}

std::string key_file_text(KeyRing const& ring) {
    std::string text = line_of(ring.key);
    for (auto const& [word, stage] : second_words)
        if (ring.stage == stage) text += std::string(word) + line_of(ring.other);
    return text;
}

std::string new_key_text() { return line_of(random_key()); }

}  // namespace clusterd
