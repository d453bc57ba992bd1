// The offer to let the user who has run setup with sudo use clusterctl without it.
#pragma once

#include "clusterd/features/setup/command/session.hpp"

namespace clusterd::tool::setup {

// Sets the session's `operators`. It asks only on a terminal.
void offer_access(Session& session);
// The change as a sentence, or an empty text.
std::string describe_access(Session const& session);
// A failure is only a warning, because the pair runs by now.
void grant_access(Session& session);

}  // namespace clusterd::tool::setup
