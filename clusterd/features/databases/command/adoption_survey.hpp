// Examines both nodes' servers before an adoption, and asks for what is missing. It changes nothing, and throws Stop if it fails.
#pragma once

#include "clusterd/features/databases/command/adoption_plan.hpp"
#include "clusterd/operations/procedures/pair.hpp"
#include "clusterd/programs/clusterctl/text/dialog.hpp"

namespace clusterd::tool {

using AskAboutDatabase = std::function<DatabaseReply(std::string const& node, DatabaseRequest const& request)>;

// It knows the steps `inspect` and `audit`.
AskAboutDatabase ask_through(procedures::MachinePair const& pair);

// `json` is the answer of `node` to a DatabaseRequest.
DatabaseReply read_database_reply(std::string const& node, std::string const& json);
// False if the node's daemon is down, too old, or not its machine's own service.
bool manages_packaged_servers(procedures::MachinePair const& pair, std::string const& node);

// `name` is the server or its unit.
AdoptionOptions adoption_options(std::string const& name, std::string const& primary, std::string const& root_password_file);

// This node comes first.
std::optional<AdoptionPlan> survey_databases(AdoptionOptions const& desired, std::array<std::string, 2> const& nodes,
                                             AskAboutDatabase const& ask);

// Stops if the plan is refused. If MariaDB's root has only a password, it is asked for, tested, and stored in the request.
void require_adoptable(AdoptionPlan const& plan, AdoptionOptions& desired, AskAboutDatabase const& ask,
                       setup::Dialog const& dialog);

}  // namespace clusterd::tool
