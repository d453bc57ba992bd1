// Runs a command of clusterctl for an audience, which sees its output as it appears and answers its questions.
#pragma once

#include "clusterd/platform/os/child_process.hpp"
#include "clusterd/programs/console/cluster/cluster.hpp"

namespace clusterd::console {

// It has no time limit, because copying an application's data can take hours. The error is the system's text.
Result<os::ExitStatus> converse(os::ChildOptions clusterctl, Audience& audience);

}  // namespace clusterd::console
