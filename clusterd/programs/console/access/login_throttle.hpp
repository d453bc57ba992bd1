// Limits how fast passwords and tokens can be guessed. Thread-safe.
#pragma once

#include "clusterd/programs/console/access/sessions.hpp"

#include <list>

namespace clusterd::console {

class LoginThrottle {
public:
    static constexpr auto window = std::chrono::minutes(1);
    static constexpr std::size_t most_per_client = 5;  // An IPv6 /64 network is one client.
    static constexpr std::size_t most_per_user = 10;   // It is higher, so that one client alone cannot lock a user out.
    static constexpr std::size_t most_in_total = 300;  // Beyond it, only clients without a failure are admitted.

    // An admitted attempt counts as a failure until succeeded() is called, so that parallel attempts gain nothing.
    // `user` is empty for a token. Where a user has logged in before, only that user's failures from that client count.
    bool admit(std::string const& address, std::string const& user, Clock::time_point now);
    void succeeded(std::string const& address, std::string const& user);
    // True once a window for each client, so that refusals cannot fill the log.
    bool is_worth_logging(std::string const& address, Clock::time_point now);

private:
    struct Attempt {
        std::string client;
        std::string user;
        Clock::time_point time;
    };

    std::mutex mutex_;
    std::list<Attempt> attempts_, logins_, logged_refusals_;
};

}  // namespace clusterd::console
