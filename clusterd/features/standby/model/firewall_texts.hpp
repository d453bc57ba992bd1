// Prepares the listings of a firewall for a copy of it. The tools interpret the rules, so this only divides and searches text.
// Pure.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace clusterd::firewalls {

inline constexpr std::size_t longest_listing = 16U << 20U;

// The site's own part of `nft list ruleset`, without the tables that these outputs of iptables-save and ip6tables-save have.
// Like the next function, it leaves out the bans of fail2ban and its like, and raises rate limits, which the probes would exceed.
std::string copyable_nftables(std::string_view ruleset, std::string_view iptables, std::string_view ip6tables);

// The result is empty if the tables have no rule, and accept everything.
std::string copyable_iptables(std::string_view saved);

// The addresses and networks in the rules, as they are written there. If there are more than `most`, the private ones stay.
std::vector<std::string> named_networks(std::string_view rules, std::size_t most);

}  // namespace clusterd::firewalls
