// The descriptor of the resource type <ocf>.
#include "config/advice/advice.hpp"
#include "config/common_attributes.hpp"
#include "config/resource_types/ocf_metadata.hpp"
#include "config/types.hpp"
#include "config/validation.hpp"

namespace clusterd {
namespace {

void set_ocf_traits(Spec& spec, Validation& /*file*/) {
    for (GroupSpec& group : spec.groups) {
        for (ResourceSpec& resource : group.resources) {
            if (resource.type != "ocf") continue;
            resource.traits.shares_data = !ocf_is_promotable(resource) && ocf_writes_shared_data(resource);
            if (!ocf_is_promotable(resource)) continue;
            resource.traits.replicated = true;
            resource.traits.agent_replicates = true;
        }
    }
}

}  // namespace

TypeInfo ocf_type() {
    std::vector<Attribute> attributes{
        {.name = "agent",
         .kind = AttributeKind::ocf_agent,
         .description = "the resource agent; set the agent's parameters with <param> elements",
         .required = true},
        {.name = "monitor-every",
         .kind = AttributeKind::duration,
         .description = "the interval between monitor actions while the resource is online; by default, the value in the agent's "
                        "meta-data, or 10s",
         .min = "100ms",
         .max = "1d"},
        {.name = "monitor-timeout",
         .kind = AttributeKind::duration,
         .description = "the time limit for a monitor action; if the action takes longer, the result is 'unknown'; by default, the "
                        "value in the agent's meta-data, or 20s",
         .min = "100ms",
         .max = "1h"},
        {.name = "check-level",
         .kind = AttributeKind::integer,
         .description =
             "the OCF_CHECK_LEVEL of an additional, more thorough monitor action; the agent's meta-data lists the supported levels",
         .min = "1",
         .max = "100"},
        {.name = "check-every",
         .kind = AttributeKind::duration,
         .description = "the interval between the more thorough monitor actions; used only with the attribute 'check-level'",
         .default_value = "1min",
         .min = "1s",
         .max = "1d"},
        runs_attribute(),
        {.name = "protection",
         .kind = AttributeKind::choice,
         .description = "set this attribute if only the agent can stop the workload. fence: the group is taken over only after the "
                        "lost node is fenced; permit: accept the risk that the workload still runs on the lost node",
         .choices = {"permit", "fence"}},
        {.name = "promotable",
         .kind = AttributeKind::yes_no,
         .description = "yes: the agent runs on both nodes, and is promoted on the group's owner, like a promotable clone in "
                        "Pacemaker; by default, the agent runs only on the owner"},
    };
    return {
        .name = "ocf",
        .description = "an OCF resource agent, either from the package resource-agents or written by you",
        .needs_root = true,
        .attributes = std::move(attributes),
        .example = R"(<ocf name="db" agent="heartbeat:pgsql"> <param name="pgdata" value="/srv/db"/> </ocf>)",
        .takes_parameters = true,
        .runs_program = true,
        .may_use_storage = true,
        .server_units = workload_manager_units(),
        .validate_file = set_ocf_traits,
        .advise = ocf_outlives_permit,
    };
}

}  // namespace clusterd
