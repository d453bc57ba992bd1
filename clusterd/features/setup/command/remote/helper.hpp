// The helper, which performs setup's requests on one machine. Setup starts one on its own machine and one on each other machine,
// so the changes are undone even if setup itself is killed.
#pragma once

#include "clusterd/programs/clusterctl/procedures/channel.hpp"

#include <functional>
#include <vector>

namespace clusterd::tool::setup {

struct HelperOutcome {
    enum class End : std::uint8_t { never_contacted, unchanged, unfinished, kept, undone };
    End end = End::never_contacted;
    std::vector<std::string> not_undone;
};

// Serves requests until the connection ends or a signal arrives. It then undoes the changes, if their journal is still open.
// `report` gets a sentence for each stage.
HelperOutcome serve_setup(Channel& channel, std::function<void(std::string const&)> const& report);

}  // namespace clusterd::tool::setup
