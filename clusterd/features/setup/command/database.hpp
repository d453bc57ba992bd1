// `clusterctl setup --database`. The pair is made and tested with only its address, so the database is interrupted just once, by
// the adoption that follows.
#pragma once

#include "clusterd/features/setup/command/session.hpp"
#include "clusterd/programs/clusterctl/cli/tool.hpp"

namespace clusterd::tool::setup {

// Adds the adoption to the plan.
void survey_database(Session& session);
// The configuration with the adopted database, if there is one.
std::string final_configuration(Session const& session);
// The pair is running. Returns whether anything had to be done.
bool adopt_into_pair(Options const& options, Session const& session);

}  // namespace clusterd::tool::setup
