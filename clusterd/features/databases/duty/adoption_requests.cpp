#include "clusterd/core/node/node.hpp"
#include "clusterd/features/databases/duty/duties.hpp"
#include "clusterd/wire/database_step.hpp"
#include "config/attributes.hpp"

namespace clusterd {
namespace {

bool has_packaged_server(Spec const& spec, PackagedDatabase const& server) {
    for (GroupSpec const& group : spec.groups)
        for (ResourceSpec const& resource : group.resources) {
            Attributes const given(resource.attributes);
            bool const same_cluster = !server.cluster.empty() && given.text("cluster") == server.cluster;
            if (resource.type == server.type && (same_cluster || given.text("data") == server.data)) return true;
        }
    return false;
}

}  // namespace

ActionOrder order_database_step(DutyContext const& context, std::string const& body) {
    auto const step = parse_database_request(body);
    if (!step) return {.refusal = step.error()};
    if (needs_unmanaged_server(step->step) && has_packaged_server(context.node.spec(), step->server))
        return {.refusal = step->server.data + " belongs to a resource of the cluster"};
    return {database_json(*step)};
}

}  // namespace clusterd
