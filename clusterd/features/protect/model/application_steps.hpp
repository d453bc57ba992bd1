// The procedure with which `clusterctl protect` gives the cluster an application's units and directories in one restart.
#pragma once

#include "clusterd/operations/procedures/runner.hpp"
#include "clusterd/wire/actions/applications.hpp"

namespace clusterd::procedures {

// What only the first run of the procedure needs.
struct ApplicationMeans {
    std::string active = {}, proposed = {};  // The configurations.
    // Stops the new units, and returns when no other program is writing to the directories.
    std::function<void(MachinePair&)> stop = {};
};

// The group exists, and runs on the source.
Procedure application_procedure(ApplicationAddition const& plan, ApplicationMeans const& means = {});

}  // namespace clusterd::procedures
