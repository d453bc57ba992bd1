// Reads the command with which a podman container was created, so that it can be created again for the cluster. Pure.
#pragma once

#include "clusterd/wire/actions/call.hpp"

namespace clusterd::applications {

struct PodmanCommand {
    // Without the name, the environment, the labels, the volumes, and what ties the container to its starter.
    procedures::Texts options = {};
    procedures::Texts program = {};  // The words after the image.
    bool needs_its_starter = false;  // As it is, the container restarts itself, deletes itself, or reports to a unit.
};

// The error says why the container cannot be created on another node, and names the next step.
Result<PodmanCommand> read_podman_command(procedures::Texts const& words);

}  // namespace clusterd::applications
