#include "clusterd/programs/console/access/sessions.hpp"

#include "clusterd/core/model/text.hpp"

#include <sodium.h>

#include <array>
#include <stdexcept>

namespace clusterd::console {
namespace {

std::string digest_of(std::string_view secret) {
    std::array<std::uint8_t, crypto_hash_sha256_BYTES> digest{};
    std::string const copy(secret);  // An empty view may have a null pointer, which libsodium does not accept.
    crypto_hash_sha256(digest.data(), reinterpret_cast<unsigned char const*>(copy.data()), copy.size());
    return hex_text(digest);
}

}  // namespace

std::string random_secret() {
    if (sodium_init() < 0) throw std::runtime_error("libsodium cannot be initialised");
    std::array<std::uint8_t, 32> bytes{};
    randombytes_buf(bytes.data(), bytes.size());
    return hex_text(bytes);
}

std::string Sessions::open(Identity identity, Clock::time_point now) {
    std::string secret = random_secret();
    std::lock_guard const lock(mutex_);
    std::erase_if(by_digest_, [&](auto const& entry) { return has_expired(entry.second, now); });
    make_room_for(identity.user);
    by_digest_[digest_of(secret)] = {std::move(identity), now + limits_.lifetime, now};
    return secret;
}

std::optional<Session> Sessions::find(std::string_view secret, Clock::time_point now) {
    std::lock_guard const lock(mutex_);
    auto const found = by_digest_.find(digest_of(secret));
    if (found == by_digest_.end() || has_expired(found->second, now)) return std::nullopt;
    found->second.used = now;
    return found->second;
}

std::optional<Session> Sessions::close(std::string_view secret, Clock::time_point now) {
    std::lock_guard const lock(mutex_);
    auto entry = by_digest_.extract(digest_of(secret));
    if (!entry || has_expired(entry.mapped(), now)) return std::nullopt;
    return std::move(entry.mapped());
}

void Sessions::close_if(std::function<bool(Identity const&)> const& has_ended, Clock::time_point now) {
    std::unique_lock lock(mutex_);
    auto const all = by_digest_;
    lock.unlock();
    for (auto const& [digest, session] : all) {
        if (has_expired(session, now) || !has_ended(session.identity)) continue;
        std::lock_guard const erasing(mutex_);
        by_digest_.erase(digest);
    }
}

bool Sessions::has_expired(Session const& session, Clock::time_point now) const {
    return now >= session.expires || now - session.used >= limits_.idle;
}

void Sessions::make_room_for(std::string const& user) {
    std::size_t own = 0;
    for (auto const& entry : by_digest_) own += entry.second.identity.user == user ? 1U : 0U;
    bool const user_is_full = own >= limits_.per_user;
    if (!user_is_full && by_digest_.size() < limits_.total) return;
    auto oldest = by_digest_.end();
    for (auto entry = by_digest_.begin(); entry != by_digest_.end(); ++entry) {
        if (user_is_full && entry->second.identity.user != user) continue;
        if (oldest == by_digest_.end() || entry->second.used < oldest->second.used) oldest = entry;
    }
    by_digest_.erase(oldest);
}

}  // namespace clusterd::console
