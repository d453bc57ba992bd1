#include "resources/replication/settings_exchange.hpp"

#include "clusterd/core/model/text.hpp"
#include "clusterd/wire/copies.hpp"

#include <fmt/format.h>
#include <sodium.h>

#include <array>
#include <utility>

namespace clusterd {
namespace {

constexpr char const* settings_offer_key = "settings";
constexpr char const* settings_taken_key = "settings-taken";
// "DIGEST OFFSET": the window that the replica asks for, or that the primary shows.
constexpr char const* settings_window_key = "settings-window";
constexpr std::size_t settings_window_parts = 12;
constexpr Duration settings_retry_pause = std::chrono::seconds(3);

std::string settings_part_key(std::size_t index) {
    return fmt::format("settings{}", index);
}

std::string settings_digest(std::string const& bytes) {
    std::array<std::uint8_t, crypto_generichash_BYTES_MIN> hash{};
    crypto_generichash(hash.data(), hash.size(), reinterpret_cast<unsigned char const*>(bytes.data()), bytes.size(), nullptr, 0);
    return hex_text(hash);
}

}  // namespace

std::string encode_settings(SharedSettings const& settings) {
    wire::Writer out;
    out.count(settings.size());
    for (auto const& [name, value] : settings) {
        out.string(name);
        out.string(value);
    }
    return out.take();
}

Result<SharedSettings> decode_settings(std::string_view bytes) {
    wire::Reader in(bytes);
    SharedSettings settings;
    for (std::size_t left = in.count(largest_shared_settings, 8); left > 0 && in.ok(); --left) {
        std::string const name = in.string(largest_shared_settings);
        settings[name] = in.string(largest_shared_settings);
    }
    if (auto const read = in.finish("the primary's settings"); !read) return read.failure();
    return settings;
}

void SettingsExchange::offer(SharedSettings const& settings) {
    std::string bytes = encode_settings(settings);
    offers_ = bytes.size() <= largest_shared_settings;
    problem_ = offers_ ? "" : "The server's settings exceed 1 MiB, and are not copied. Make each change on both nodes.";
    if (!offers_ || bytes == bytes_) return;
    bytes_ = std::move(bytes);
    digest_ = settings_digest(bytes_);
}

bool SettingsExchange::peer_is_behind(CopyProperties const& peer) const {
    return offers_ && peer.contains(settings_taken_key) && peer.at(settings_taken_key) != digest_;
}

void SettingsExchange::collect(std::string const& offered, CopyProperties const& peer) {
    if (std::exchange(wanted_, offered) != offered || received_.size() > largest_shared_settings) received_.clear();
    if (copy_property(peer, settings_window_key) != fmt::format("{} {}", wanted_, received_.size())) return;
    for (std::size_t index = 0; index < settings_window_parts; ++index) received_ += copy_property(peer, settings_part_key(index));
    if (settings_digest(received_) != offered) return;
    bytes_ = std::exchange(received_, {});
    digest_ = offered;
}

void SettingsExchange::receive(CopyProperties const& peer, Instant now, Take const& take) {
    std::string const offered = copy_property(peer, settings_offer_key);
    if (offered.empty()) return wanted_.clear();
    if (offered != digest_) collect(offered, peer);
    if (offered != digest_) return;
    wanted_.clear();
    if (std::exchange(taken_, digest_) == digest_ && now < retry_) return;
    auto const settings = decode_settings(bytes_);
    auto const done = settings ? take(*settings) : settings.failure();
    retry_ = done ? forever : now + settings_retry_pause;
    failures_ = done ? 0 : std::min(failures_ + 1, 2);
    problem_ =
        failures_ < 2
            ? ""
            : "The replica cannot take the primary's settings, so a failover would lose changes to them: " + done.error() + ".";
}

void SettingsExchange::add_offer(CopyProperties const& peer, CopyProperties& own) const {
    own[settings_offer_key] = digest_;
    std::string const asked = copy_property(peer, settings_window_key);
    // A comparison of the copies can leave no room for a window.
    if (!asked.starts_with(digest_ + " ") || ComparisonState::read(own).runs()) return;
    own[settings_window_key] = asked;
    std::uint64_t offset = copy_number({{"offset", asked.substr(digest_.size() + 1)}}, "offset");
    for (std::size_t index = 0; index < settings_window_parts && offset < bytes_.size(); ++index, offset += wire::max_copy_text)
        own[settings_part_key(index)] = bytes_.substr(offset, wire::max_copy_text);
}

void SettingsExchange::complete(CopyProperties const& peer, CopyState& state) {
    if (std::exchange(role_, state.role) != state.role) {
        offers_ = false;
        wanted_.clear();
        problem_.clear();
        failures_ = 0;
        if (state.role == CopyRole::replica) take_again();
    }
    if (offers_) add_offer(peer, state.attributes);
    if (is_receiving()) state.attributes[settings_window_key] = fmt::format("{} {}", wanted_, received_.size());
    if (state.following) state.attributes[settings_taken_key] = taken_;
    if (!problem_.empty() && state.role != CopyRole::stopped) state.warning += (state.warning.empty() ? "" : " ") + problem_;
}

}  // namespace clusterd
