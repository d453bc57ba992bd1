// The audit of a database server, before its adoption and in a running pair. It changes nothing, and every function blocks.
#pragma once

#include "clusterd/wire/database_step.hpp"

namespace clusterd::machine {

struct AuditedServer {
    PackagedDatabase server;         // For PostgreSQL, `program` may name the directory of the programs.
    std::string root_password = {};  // Only for MariaDB.
    bool is_managed = false;         // The cluster runs it.
    std::string password_file = {};  // Of clusterd's account in a managed server.
};

// Finds what would not survive a failover, lists what the server takes from its machine, and checks that on this machine.
// After a failure, the result has an error and what was found until then.
DatabaseAudit audit_database(AuditedServer const& audited);

// The result has only provisions, or an error.
DatabaseAudit check_needs(AuditedServer const& audited, std::vector<MachineNeed> const& needs);

}  // namespace clusterd::machine
