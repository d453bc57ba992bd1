// The drop-ins under /run that adapt systemd to the configuration: the order of a shutdown, the timeouts of managed units, and the
// delay of socket activation (see packaging/clusterd-activation-delay@.service).
//
// clusterd-resources.target is ordered after the managed units and after the servers and mounts that resources need. During a
// shutdown their stop jobs therefore wait until clusterd has stopped, and the service driver releases each job when it is that
// unit's turn. The units are not ordered against clusterd.service itself, because then a plain `systemctl stop clusterd` would
// block their jobs too, and a unit that hangs at boot would keep clusterd from starting.
#pragma once

#include "clusterd/core/model/spec.hpp"

#include <set>
#include <string>

namespace clusterd {

// The units that have to keep running until clusterd has stopped. Some of them may not be installed.
std::set<std::string> units_needed_by(Spec const& spec);

// Writes the drop-ins, removes obsolete ones, and reloads systemd if a file has changed. Blocks while systemd does not respond.
void update_runtime_drop_ins(Spec const& spec);

// Errors are ignored: systemd then uses the old files until its next reload, and systemctl reports that one is needed.
void ask_systemd_to_reload();

}  // namespace clusterd
