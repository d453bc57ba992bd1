// Finds the served names and the back ends in the text of any configuration. A text has at most 1 MiB. Pure.
#pragma once

#include "clusterd/features/standby/model/messages/inquiry.hpp"
#include "config/profiles/profile.hpp"
#include "config/text/values.hpp"

namespace clusterd::clients {

// Adds to the names, mentions and hints of `reading`, up to their limits.
void read_mentions(std::string_view text, Profile const& profile, Reading& reading);

bool is_host_name(std::string_view text);

// False for loopback and link-local addresses, and for the other addresses of clouds' metadata services.
bool may_be_back_end(IpAddress const& address);

}  // namespace clusterd::clients
