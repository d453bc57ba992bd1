// The findings of the databases' audit in `clusterctl compare`.
#pragma once

#include "clusterd/programs/clusterctl/client/daemon.hpp"
#include "clusterd/wire/database_audit.hpp"

namespace clusterd::tool {

// Audits again. A daemon of an older version has no findings.
std::vector<AuditFinding> fresh_audit(Daemon& daemon);
void print_audit(std::vector<AuditFinding> const& findings);
// An array.
std::string audit_results_json(std::vector<AuditFinding> const& findings);

}  // namespace clusterd::tool
