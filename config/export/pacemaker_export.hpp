// Translates a configuration to the files of a Pacemaker cluster: cib.xml, corosync.conf and systemd units. It does no I/O.
#pragma once

#include "clusterd/core/model/result.hpp"
#include "clusterd/core/model/spec.hpp"
#include "config/export/export_result.hpp"
#include "config/telling.hpp"

namespace clusterd::exporting {

// Each of `new_nodes` has the form NAME=ADDRESS, with one address for each link and commas between them.
Result<ExportResult> export_pacemaker(Spec const& spec, Telling const& telling, std::string const& xml,
                                      std::vector<std::string> const& new_nodes);

}  // namespace clusterd::exporting
