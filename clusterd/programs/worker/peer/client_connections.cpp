#include "clusterd/programs/worker/peer/client_connections.hpp"

#include "clusterd/core/model/catalogue.hpp"
#include "config/attributes.hpp"
#include "config/text/interfaces.hpp"

namespace clusterd {

ClientConnections::ClientConnections(Loop& loop, PeerMessages& peer, EventRecorder& recorder, metrics::Counts& counts)
    : peer_(peer),
      keeper_(loop, {.send = [&peer](std::string const& update) { peer.send(PeerMessage::connections, update); },
                     .received_changed = [&counts](std::size_t connections) { counts.peer_connections = connections; },
                     .failed =
                         [&recorder](std::string const& why) {
                             recorder.record(Severity::warning, EventKind::start_warning,
                                             reasons::connections_cannot_be_reset(why));
                         }}) {
    peer_.on(PeerMessage::wants_connections, [this](PeerLine const&) { keeper_.peer_wants_lists(); });
    peer_.on(PeerMessage::connections, [this](PeerLine const& line) { keeper_.take(line.payload); });
}

// An address that only one node can have never moves. A link-local address is a gateway, on which no connections end.
void ClientConnections::configure(Spec const& spec, NodeIndex self) {
    std::map<std::string, IpAddress> addresses;
    for (GroupSpec const& group : spec.groups) {
        for (ResourceSpec const& resource : group.resources) {
            if (!resource.traits.floating_address || !resource.possible[at(self)] || !resource.possible[at(other(self))]) continue;
            Attributes const attributes(resource.attributes);
            std::string const text = attributes.text("address");
            auto const address = parse_address(text.substr(0, text.find('/')));
            if (!address || is_link_local(*address)) continue;
            if (attributes.yes("reset-connections", true)) addresses.emplace(resource.name, *address);
        }
    }
    keeper_.configure(std::move(addresses));
}

void ClientConnections::peer_connected() {
    keeper_.peer_lost();  // The new peer may run another version.
    peer_.send(PeerMessage::wants_connections);
}

}  // namespace clusterd
