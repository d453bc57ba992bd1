// Carries out a plan. Each stage leaves a working application, and a second run finds only the stages that are not done.
#pragma once

#include "clusterd/features/protect/command/survey.hpp"

namespace clusterd::tool::protect {

// Takes the lock of procedures. Throws Stop unless both nodes can take part.
void connect_to_pair(std::optional<DaemonPair>& pair, Options const& options, bool yes);

// `active` is the configuration that the plan was made for. A database's adoption connects `pair` again. Throws Stop.
void run_stages(std::optional<DaemonPair>& pair, Protection const& protection, std::string const& active);

}  // namespace clusterd::tool::protect
