#include "clusterd/features/tunnel/model/messages/tunnel_messages.hpp"

#include "clusterd/wire/actions/codec.hpp"

namespace clusterd::procedures {

BOOST_DESCRIBE_ENUM(TunnelDevice, unknown, older, missing, userspace, kernel)
BOOST_DESCRIBE_STRUCT(TunnelLink, (), (own, peer, is_private, is_silent, is_former))
BOOST_DESCRIBE_STRUCT(TunnelProbe, (), (own, peer, port))
CLUSTERD_MESSAGE(ReplicationFlow, (resource, port, link, is_mirror, is_only_for_nodes, is_new));
CLUSTERD_MESSAGE(TunnelState, (flows, device, lack, silent_links, passed, offer, trying, returned, encrypted));
CLUSTERD_MESSAGE(StoredTunnel, (flows, encrypted));
CLUSTERD_MESSAGE(TunnelOrder, (node, key, has_new_key, links, carrier, routed, guarded, only_for_nodes));
CLUSTERD_MESSAGE(TunnelReport, (device, error));
CLUSTERD_MESSAGE(InspectTunnel, ());
CLUSTERD_PACKABLE(TunnelProbes);
CLUSTERD_PACKABLE(TunnelPorts);

}  // namespace clusterd::procedures
