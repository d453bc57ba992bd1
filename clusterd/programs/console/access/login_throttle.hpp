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
    static constexpr std::size_t most_in_total = 300;

    // An admitted attempt counts as a failure until succeeded() is called, so that parallel attempts gain nothing.
    // `user` is empty for a token.
    bool admit(std::string const& address, std::string const& user, Clock::time_point now);
    void succeeded(std::string const& address, std::string const& user);

private:
    struct Attempt {
        std::string client;
        std::string user;
        Clock::time_point time;
    };

    std::mutex mutex_;
    std::list<Attempt> attempts_;
};

}  // namespace clusterd::console
