// The actions that find out whom a node's firewall admits to an application's ports (docs/internals/firewalls.md).
// The job "data" performs them.
#pragma once

#include "clusterd/wire/actions/call.hpp"

namespace clusterd::procedures {

inline constexpr std::size_t most_tried_ports = 128, most_firewall_networks = 128;

struct ServedPort {
    std::string group = {}, resource = {};
    int number = 0;
    bool udp = false;
    bool v4 = true, v6 = true;
    bool operator==(ServedPort const&) const = default;
};

// A service's unit is named, and another resource is found by its name.
struct PortOwner {
    std::string group = {}, resource = {}, unit = {};
};

struct FirewallOutline {
    std::string digest = {};   // Of the rules. It is empty if the node has none besides the cluster's.
    std::string listing = {};  // The command with which an administrator sees the rules.
    Texts networks = {};       // The node's subnets, and the addresses and networks that its rules name.
    Texts addresses = {};      // The node's own.
    std::vector<ServedPort> ports = {};
    bool operator==(FirewallOutline const&) const = default;
};

// The outline has `ports`, and those on which `owners` listen for other machines.
struct DescribeFirewall {
    static constexpr char const* name = "describe_firewall";
    using Reply = FirewallOutline;
    std::vector<PortOwner> owners = {};
    std::vector<ServedPort> ports = {};
};

namespace admission {
inline constexpr char granted = 'o', refused = 'x', unrouted = '?';
// Only at a virtual address that the node does not have, and that its rules do not name.
inline constexpr char at_new_address = 'v';
}  // namespace admission

// The reply has a text for each port, with one `admission` for each host.
struct TryFirewall {
    static constexpr char const* name = "try_firewall";
    using Reply = Texts;
    std::vector<ServedPort> ports = {};
    Texts hosts = {};
    Texts virtual_addresses = {};
};

}  // namespace clusterd::procedures
