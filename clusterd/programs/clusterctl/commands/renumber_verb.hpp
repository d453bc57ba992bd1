// `clusterctl renumber FILE`: tells a stopped node the links on which it will find its peer after both got new addresses.
//
// It changes no decision. The nodes use these links in addition to the configured ones, so that they can join, and an ordinary
// `apply` then makes the links part of the configuration.
#pragma once

#include "clusterd/core/model/spec.hpp"
#include "clusterd/programs/clusterctl/cli/tool.hpp"

namespace clusterd::tool {

void add_renumber(Syntax const& app, Options const& options, Chosen& chosen);
// Names this command if `apply` is to change the links of nodes that are not joined.
void advise_renumbering(Options const& options, Spec const& active, Spec const& proposed);

}  // namespace clusterd::tool
