#include "clusterd/features/standby/model/messages/firewall_trial.hpp"

#include "clusterd/wire/actions/codec.hpp"

namespace clusterd::procedures {

BOOST_DESCRIBE_STRUCT(ServedPort, (), (group, resource, number, udp, v4, v6))
BOOST_DESCRIBE_STRUCT(PortOwner, (), (group, resource, unit))
CLUSTERD_MESSAGE(FirewallOutline, (digest, listing, networks, addresses, ports));
CLUSTERD_MESSAGE(DescribeFirewall, (owners, ports));
CLUSTERD_MESSAGE(TryFirewall, (ports, hosts, virtual_addresses));

}  // namespace clusterd::procedures
