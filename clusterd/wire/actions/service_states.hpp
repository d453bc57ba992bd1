// The names and states with which DescribeParts compares the nodes' own services.
#pragma once

#include <string>

namespace clusterd::procedures {

inline constexpr char unit_prefix[] = "setting:unit:";  // A unit follows.
// Its state is a route: "local", "direct", or "relay HOST". It also names the mail in options and findings.
inline constexpr char mail_entry[] = "setting:mail";
inline constexpr char mail_kind_entry[] = "setting:mail:kind";
inline constexpr char forwarding_entry[] = "setting:mail:forwarding";  // It runs if `sendmail` works without the queue.
inline constexpr char running_state[] = "running", stopped_state[] = "stopped", missing_state[] = "missing";
inline constexpr char local_route[] = "local", direct_route[] = "direct";

inline bool is_about_a_service(std::string const& name) {
    return name.starts_with(unit_prefix) || name.starts_with(mail_entry);
}

// Whether the other node is known to lack what this node's service does. A relay reaches whatever direct delivery does.
inline bool falls_short(std::string const& name, std::string const& own, std::string const& peers) {
    if (peers.empty() || peers == own) return false;
    if (name != mail_entry || peers == stopped_state || peers == missing_state) return true;
    return own == direct_route ? peers == local_route : own != local_route;
}

// As in "mail leaves this node ...".
inline std::string route_in_words(std::string const& route) {
    return route == local_route ? "only for local mailboxes" : route == direct_route ? "directly" : "through the " + route;
}

}  // namespace clusterd::procedures
