// `accept-loss` for a mirror or a <data> directory. Both `clusterctl mirror` and `clusterctl copy` lead here.
#pragma once

#include "clusterd/core/model/status.hpp"
#include "clusterd/programs/clusterctl/client/daemon.hpp"

#include <string>

namespace clusterd::tool {

// Prints "PROMPT, type NAME: ", and throws Stop for any other answer.
void require_typed_name(std::string const& prompt, std::string const& name);

// The same for a loss that this node accepts. If the last node has the only vote, the user also confirms that it is off, and
// quorum is forced. That is refused while it shows a sign of life.
void require_consent_to_loss(Options const& options, Status const& status, std::string const& loss, std::string const& request,
                             std::string const& name);

// `name` is a DRBD name, or the name of a mirror or a <data>. If `node` is not empty, it must have the outdated copy.
int accept_storage_loss(Options const& options, std::string const& name, std::string const& node);

}  // namespace clusterd::tool
