// Translates the groups to Pacemaker's groups, clones and constraints.
#pragma once

#include "clusterd/core/model/spec.hpp"
#include "config/export/cib.hpp"
#include "config/export/export_result.hpp"

namespace clusterd::exporting {

// cib.nodes must be complete: the two nodes of `spec`, and then the new ones.
void export_groups(Spec const& spec, Cib& cib, ExportResult& result);

}  // namespace clusterd::exporting
