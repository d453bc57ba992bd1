// Plays both the clients and the servers in the namespace of a firewall's copy. The copy's interfaces are veth pairs.
#pragma once

#include "clusterd/features/standby/model/messages/firewall_trial.hpp"
#include "clusterd/platform/net/netlink.hpp"
#include "clusterd/platform/os/unique_fd.hpp"

#include <map>

namespace clusterd::firewalls {

// Its functions throw after a failure.
class ProbeWire {
public:
    static constexpr net::Mac node_mac{2, 0, 0, 0, 0, 1};  // Each of the node's interfaces must have it.

    // It binds the calling thread to one processor.
    explicit ProbeWire(std::vector<procedures::ServedPort> const& ports);

    bool admits(std::string const& far_end, IpAddress const& host, IpAddress const& address, procedures::ServedPort const& port);

private:
    void send(int link, std::uint16_t protocol, std::string_view bytes) const;

    UniqueFd frames_;
    std::map<std::tuple<int, bool, bool>, UniqueFd> servers_;  // By the port, whether it is UDP, and whether it is for IPv6.
    std::uint16_t probes_ = 0;
};

}  // namespace clusterd::firewalls
