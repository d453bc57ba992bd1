// The kernel's table of TCP sockets, read through sock_diag. Forwarded connections and those of IPVS have no socket here.
// All functions block.
#pragma once

#include "clusterd/adapters/connections/ledger.hpp"
#include "clusterd/core/model/result.hpp"
#include "clusterd/platform/os/unique_fd.hpp"

#include <set>
#include <string>

namespace clusterd::connections {

// The connections of other machines whose local end is one of the addresses, including those that this side has begun to close.
Result<ConnectionsByAddress> list_connections(std::set<IpAddress> const& addresses);

struct OpenSockets {
    ConnectionsByAddress lists;  // Every connection that still expects a packet, from its first SYN to its last ACK.
    std::size_t in_use = 0;      // It omits those whose client has acknowledged that the server has closed them.
};
Result<OpenSockets> list_open_sockets(std::set<IpAddress> const& addresses, std::set<IpAddress> const& ignored_clients);

// Aborts this machine's sockets on an address that has moved away, so that their servers release what the clients held.
// It does nothing on a kernel without CONFIG_INET_DIAG_DESTROY.
void abort_connections(IpAddress const& address);

class ConnectionCounters {
public:
    ConnectionCounters();

    // A value that changes whenever a connection opens or closes. Reading it is much cheaper than list_connections().
    // It is empty if the kernel's counters cannot be read.
    std::string read();

private:
    UniqueFd file_;
    std::string buffer_ = std::string(4096, '\0');
};

}  // namespace clusterd::connections
