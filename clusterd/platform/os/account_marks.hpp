// The shells and IDs of the Unix accounts that clusterd creates or locks.
#pragma once

#include <cstdint>
#include <string_view>

namespace clusterd::os {

// These do not exist, because sshd then refuses the user's keys. With /usr/sbin/nologin, it would still forward ports.
inline constexpr std::string_view shell_without_login = "/nonexistent/nologin";
inline constexpr std::string_view shell_after_removal = "/nonexistent/removed";

// An account whose ID is taken gets a free one from here on, where it is not in the way of the next accounts.
inline constexpr std::int64_t first_spare_id = 50000;

}  // namespace clusterd::os
