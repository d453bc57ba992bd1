#include "clusterd/programs/console/access/login_throttle.hpp"

#include <arpa/inet.h>
#include <algorithm>

namespace clusterd::console {
namespace {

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
    std::size_t by_client = 0;
    std::size_t for_user = 0;
    for (Attempt const& attempt : attempts_) {
        if (attempt.client == client) ++by_client;
        if (!user.empty() && attempt.user == user) ++for_user;
    }
    if (by_client >= most_per_client || for_user >= most_per_user || attempts_.size() >= most_in_total) return false;
    attempts_.push_front({client, user, now});
    return true;
}

void LoginThrottle::succeeded(std::string const& address, std::string const& user) {
    std::string const client = client_of(address);
    std::lock_guard const lock(mutex_);
    auto const newest = std::find_if(attempts_.begin(), attempts_.end(),
                                     [&](Attempt const& attempt) { return attempt.client == client && attempt.user == user; });
    if (newest != attempts_.end()) attempts_.erase(newest);
}

}  // namespace clusterd::console
