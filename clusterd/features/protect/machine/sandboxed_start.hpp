// Has cluster-agent start and stop units in the sandbox of trials, to see which files they use. The real units are not affected.
#pragma once

#include "clusterd/wire/application_state.hpp"

namespace clusterd::applications {

// The sandbox has `address` unless that is empty, and lacks the filesystems at `hidden`. It blocks for a minute at most.
procedures::SandboxedStart start_in_sandbox(procedures::Texts const& units, std::string const& address,
                                            procedures::Texts const& hidden);

}  // namespace clusterd::applications
