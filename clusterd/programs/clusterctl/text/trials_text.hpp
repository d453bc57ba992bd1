// The results of trial starts, as status and check-standby show them.
#pragma once

#include "clusterd/core/model/status.hpp"
#include "clusterd/programs/clusterctl/text/terminal.hpp"

namespace clusterd::tool {

// A failure's message is left out, because its finding has it.
std::string trials_text(std::string const& group, std::vector<TrialStatus> const& trials, Paint const& paint, std::int64_t now_ms);
std::string trials_text(Status const& status, Paint const& paint, std::int64_t now_ms);

}  // namespace clusterd::tool
