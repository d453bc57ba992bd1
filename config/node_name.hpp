// Finds the node that `clusterd --node NAME` means. The systemd unit passes the machine's host name, which may be short where the
// configuration has the fully qualified name, or the other way round.
#pragma once

#include "clusterd/core/model/spec.hpp"

namespace clusterd {

// The node of exactly that name. Otherwise the only node whose name differs just in case or by an added domain.
std::optional<NodeIndex> node_for_host_name(Spec const& spec, std::string_view host_name);

}  // namespace clusterd
