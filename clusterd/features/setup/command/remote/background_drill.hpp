// Runs `clusterctl drill` as setup's test failover, while the helper keeps responding to requests.
#pragma once

#include "clusterd/features/setup/command/remote/messages.hpp"
#include "clusterd/platform/os/child_process.hpp"

namespace clusterd::tool::setup {

class BackgroundDrill {
public:
    BackgroundDrill(std::string const& group, bool hard);
    // Interrupts a drill that is still running, and waits until the drill has let a frozen clusterd continue.
    ~BackgroundDrill();

    // Returns nothing while the drill runs. Throws Stop if the drill has failed. It must not be called again after the end.
    std::optional<DrillOutput> poll();

private:
    UniqueFd output_, errors_;
    os::ChildProcess process_;
};

}  // namespace clusterd::tool::setup
