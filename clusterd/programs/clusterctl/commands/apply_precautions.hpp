// Before a configuration is applied, asks both nodes whether its new and changed resources could start.
#pragma once

#include "clusterd/core/model/spec.hpp"
#include "clusterd/features/standby/model/messages/start_checks.hpp"
#include "clusterd/programs/clusterctl/cli/tool.hpp"
#include "clusterd/programs/clusterctl/text/verdict_text.hpp"
#include "clusterd/wire/json_builder.hpp"

namespace clusterd::tool {

struct ConfigVersion {
    std::string const& xml;
    Spec const& spec;
    bool disables_units = false;  // The command that proposes it disables the new resources' units.
};

// A node that cannot be asked has an `error`. There are no nodes if the change starts nothing.
Preflight preview_on_both_nodes(Options const& options, ConfigVersion const& active, ConfigVersion const& proposed);
// The same, but it refuses the change by throwing Stop if a third host has one of the new addresses.
Preflight ask_both_nodes(Options const& options, ConfigVersion const& active, ConfigVersion const& proposed);

NodeAnswers node_answers(Preflight const& preflight);

// Problems go to standard error. Returns true if there is one.
bool show_preflight(Options const& options, Preflight const& preflight);

// Adds the member "preflight" to an encoded object.
JsonObject with_preflight(std::string_view object, Preflight const& preflight);

}  // namespace clusterd::tool
