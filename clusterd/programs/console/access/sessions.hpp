// A table of secrets that expire, each standing for an identity. It holds the sessions and the one-time tokens. Thread-safe.
#pragma once

#include "clusterd/programs/console/access/identity.hpp"

#include <chrono>
#include <functional>
#include <map>
#include <mutex>
#include <optional>
#include <string_view>

namespace clusterd::console {

using Clock = std::chrono::steady_clock;

struct SessionLimits {
    Clock::duration lifetime = std::chrono::hours(12);
    Clock::duration idle = std::chrono::minutes(30);
    std::size_t per_user = 32;  // A further session ends that user's least recently used one.
    std::size_t total = 1024;
};

struct Session {
    Identity identity;
    Clock::time_point expires;
    Clock::time_point used;
};

// 256 random bits in hexadecimal.
std::string random_secret();

class Sessions {
public:
    explicit Sessions(SessionLimits limits = {}) : limits_(limits) {}

    // Returns the new secret.
    std::string open(Identity identity, Clock::time_point now);
    // Finding a session counts as using it.
    std::optional<Session> find(std::string_view secret, Clock::time_point now);
    // Removes the session, and returns it if it was still valid.
    std::optional<Session> close(std::string_view secret, Clock::time_point now);
    // Ends the sessions of the identities for which `has_ended` is true. It may block, and the table stays usable meanwhile.
    void close_if(std::function<bool(Identity const&)> const& has_ended, Clock::time_point now);

private:
    bool has_expired(Session const& session, Clock::time_point now) const;
    void make_room_for(std::string const& user);

    SessionLimits const limits_;
    std::mutex mutex_;
    std::map<std::string, Session> by_digest_;  // The time of a search then says nothing about the secrets.
};

}  // namespace clusterd::console
