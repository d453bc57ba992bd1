// The way through a port that the port gate has sealed, for a driver that must talk to a server which clusterd did not start.
#pragma once

#include <cstdint>

namespace clusterd::net {

// The value of the socket option SO_MARK, which only a privileged process can set.
inline constexpr std::uint32_t sealed_port_mark = 0x636c0000;

}  // namespace clusterd::net
