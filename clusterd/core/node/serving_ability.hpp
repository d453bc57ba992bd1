// How well a node that has lost its peer can serve clients. This only ever lengthens a wait (protocol.md, "Who goes first").
#pragma once

#include "clusterd/core/node/network_states.hpp"
#include "clusterd/core/node/node_view.hpp"

namespace clusterd {

enum class ServingAbility : std::uint8_t {
    fit,
    impaired,  // The node can serve less than its peer could when it last reported.
    cut_off,   // In addition, no client reaches the node.
};

ServingAbility serving_ability(NodeView const& node, NetworkStates const& networks);

// Whether a node whose router has fallen silent together with its peer lets that peer go first.
bool yields_without_router(NodeView const& node, bool peer_watches_router);

}  // namespace clusterd
