#include "clusterd/core/node/copy_status.hpp"

#include "clusterd/core/model/copy_orders.hpp"
#include "clusterd/core/model/mirrors.hpp"
#include "clusterd/core/placement/copy_rules.hpp"

#include <algorithm>

namespace clusterd {
namespace {

CopyStatus status_of_copy(NodeIndex node, Report const* report, std::string const& resource, CopyEntries const& decided) {
    CopyStatus copy;
    if (report != nullptr && report->copies.contains(resource)) copy.state = report->copies.at(resource).state;
    copy.current = decided.record && decided.record->is_current(node);
    copy.kept = decided.record && decided.record->kept == node;
    CopyOrders const orders = decided.record ? CopyOrders::read(decided.record->properties) : CopyOrders{};
    copy.undecided = orders.undecided[at(node)];
    copy.chosen = orders.chosen[at(node)];
    if (decided.mark && decided.mark->node == node) copy.outdated_since_ms = decided.mark->since_wall_ms;
    return copy;
}

// The primary reads its own position and the replica's confirmation together, so their difference is the best measure.
void fill_in_lag(CopyState const& primary, CopyStatus& replica) {
    if (primary.role != CopyRole::primary || !primary.acknowledged) return;
    std::uint64_t const written = primary.position.offset;
    replica.lag_bytes = static_cast<std::int64_t>(written - std::min(written, *primary.acknowledged));
}

}  // namespace

void add_copies_to_status(NodeView const& node, Status& status) {
    if (node.copies.empty()) return;
    DecisionPtr const& acting = node.replication.acting();
    for (GroupSpec const& group : node.spec().groups) {
        ResourceSpec const* const resource = replicated_resource(group);
        if (resource == nullptr) continue;
        CopyEntries const decided = acting ? copy_entries(*acting, resource->name) : CopyEntries{};
        ReplicationStatus& shown = status.replicated[resource->name];
        shown.group = group.name;
        shown.spec = resource->replication;
        shown.by_agent = resource->traits.agent_replicates;
        if (decided.record) shown.last_primary = decided.record->last_primary;
        for (NodeIndex const each : {NodeIndex::a, NodeIndex::b})
            shown.copies[at(each)] = status_of_copy(each, node.known_reports()[at(each)], resource->name, decided);
        fill_in_lag(shown.copies[0].state, shown.copies[1]);
        fill_in_lag(shown.copies[1].state, shown.copies[0]);
        status.old_copies.erase(resource->name);
    }
}

}  // namespace clusterd
