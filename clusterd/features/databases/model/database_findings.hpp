// Compares what the two machines provide for a database server, and words the findings of an audit. Pure.
#pragma once

#include "clusterd/wire/database_audit.hpp"

namespace clusterd {

struct NodeProvisions {
    std::string node;
    std::vector<Provision> provisions;  // In the order of the needs. Those that are absent count as unknown.
};

// A need that neither node meets is none. `primary` is the node that has listed the needs.
std::vector<AuditFinding> unmet_needs(std::vector<MachineNeed> const& needs, NodeProvisions const& primary,
                                      NodeProvisions const& replica);

// The finding for an audit that has failed in whole or in part.
AuditFinding incomplete_audit(std::string const& node, std::string const& error);

// The statement with as many objects as fit into `room` bytes, and at least one.
std::string audit_sentence(AuditFinding const& finding, std::size_t room);

// These two go into <expected-difference>. The name is "database:RESOURCE:KIND".
std::string audit_name(AuditFinding const& finding);
std::string audit_checksum(AuditFinding const& finding);
bool is_acknowledged(AuditFinding const& finding, std::vector<AuditAcknowledgement> const& all);

}  // namespace clusterd
