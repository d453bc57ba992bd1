// The audit that comes before an adoption. It changes nothing on the nodes.
#pragma once

#include "clusterd/features/databases/command/adoption_survey.hpp"

namespace clusterd::tool {

struct AuditScope {
    // Whether the command will give this to the replica's node before a server starts there.
    std::function<bool(MachineNeed const&)> provides;
    bool copies_files = true;  // Otherwise the other node's configuration may name other files.
    std::string mirror_command;
    bool installs_server = false;  // The replica's node has no server yet, so its audit can only be partial.
};

AuditScope scope_of_adoption(AdoptionPlan const& plan, machine::FirstCopy const& copy, bool copies_files,
                             std::string mirror_command);

// Adds the warnings and the attributes that follow from the audit to the plan. It throws Stop if there is an obstacle.
void audit_adoption(AdoptionPlan& plan, AdoptionOptions const& desired, AskAboutDatabase const& ask, AuditScope const& scope);

}  // namespace clusterd::tool
