// The commands that offer nothing but their place on the command line.
#pragma once

#include "clusterd/programs/clusterctl/cli/tool.hpp"

namespace clusterd::tool {

// `clusterctl alert test`: both nodes send a test alert to every receiver.
void add_alert(Syntax const& app, Options const& options, Chosen& chosen);

// `clusterctl export pacemaker`: writes the configuration as the files of a Pacemaker cluster.
void add_export(Syntax const& app, Options const& options, Chosen& chosen);

// `clusterctl reload NAME`: services and database servers read their configuration again, on each node where they run.
void add_reload(Syntax const& app, Options const& options, Chosen& chosen);

// `clusterctl witness`: sets up and runs clusterd's own witness. The program clusterd-witness does the work.
void add_witness(Syntax const& app, Options const& options, Chosen& chosen);

}  // namespace clusterd::tool
