#include "clusterd/programs/console/access/login_throttle.hpp"

#include <arpa/inet.h>
#include <algorithm>

namespace clusterd::console {
namespace {

constexpr std::size_t most_remembered_attempts = 10000;

std::string client_of(std::string const& address) {
    in6_addr six{};
    if (inet_pton(AF_INET6, address.c_str(), &six) != 1 || IN6_IS_ADDR_V4MAPPED(&six)) return address;
    return {reinterpret_cast<char const*>(six.s6_addr), 8};
}

}  // namespace

bool LoginThrottle::admit(std::string const& address, std::string const& user, Clock::time_point now) {
    std::string const client = client_of(address);
    std::lock_guard const lock(mutex_);
    attempts_.remove_if([now](Attempt const& attempt) { return now - attempt.time >= window; });
    auto const is_same = [&](Attempt const& attempt) { return attempt.client == client && attempt.user == user; };
    bool const is_known = std::ranges::any_of(logins_, is_same);
    std::size_t by_client = 0;
    std::size_t for_user = 0;
    for (Attempt const& attempt : attempts_) {
        if (is_known && !is_same(attempt)) continue;
        if (attempt.client == client) ++by_client;
        if (!user.empty() && attempt.user == user) ++for_user;
    }
    bool const is_crowded = !is_known && attempts_.size() >= (by_client == 0 ? most_remembered_attempts : most_in_total);
    if (by_client >= most_per_client || for_user >= most_per_user || is_crowded) return false;
    attempts_.push_front({client, user, now});
    return true;
}

void LoginThrottle::succeeded(std::string const& address, std::string const& user) {
    std::string const client = client_of(address);
    std::lock_guard const lock(mutex_);
    auto const is_same = [&](Attempt const& attempt) { return attempt.client == client && attempt.user == user; };
    if (auto const newest = std::ranges::find_if(attempts_, is_same); newest != attempts_.end()) attempts_.erase(newest);
    logins_.remove_if(is_same);
    logins_.push_front({client, user, {}});
    if (logins_.size() > most_remembered_attempts) logins_.pop_back();
}

bool LoginThrottle::is_worth_logging(std::string const& address, Clock::time_point now) {
    std::string const client = client_of(address);
    std::lock_guard const lock(mutex_);
    logged_refusals_.remove_if([now](Attempt const& refusal) { return now - refusal.time >= window; });
    if (logged_refusals_.size() >= most_in_total || std::ranges::count(logged_refusals_, client, &Attempt::client) > 0)
        return false;
    logged_refusals_.push_front({client, {}, now});
    return true;
}

}  // namespace clusterd::console
