// How the procedures of `add` and `remove` read and change the configuration.
#pragma once

#include "clusterd/operations/procedures/runner.hpp"

namespace clusterd::procedures {

// A configuration may contain a secret, so a plan has only this hash of it.
std::string configuration_digest(std::string const& xml);

bool is_configured(MachinePair& pair, std::string const& resource);
NodeIndex index_in(Status const& status, std::string const& node);

// Returns when `xml` has replaced `over`. The new resources need not be online.
void activate(MachinePair& pair, std::string const& xml, std::string const& over);
// The cluster goes on with a command whose caller has gone. This waits until no change of the configuration is in progress.
void await_earlier_commands(MachinePair& pair);
// Restores `revision` if the active configuration has the digest `proposed`.
void restore_revision(MachinePair& pair, std::uint64_t revision, std::string const& proposed);

// Whether the cluster has these new resources, and none has failed under the configuration with the digest `proposed`.
bool keeps_resources(MachinePair& pair, Texts const& resources, std::string const& proposed);
// Waits for a new filesystem and the resources below it, and returns the node that has mounted it.
std::string await_mount(MachinePair& pair, Texts const& resources, Duration timeout);

}  // namespace clusterd::procedures
