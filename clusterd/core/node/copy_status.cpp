#include "clusterd/core/node/copy_status.hpp"

#include "clusterd/core/model/cause.hpp"
#include "clusterd/core/model/copy_faults.hpp"
#include "clusterd/core/model/mirrors.hpp"
#include "clusterd/core/model/names.hpp"
#include "clusterd/core/placement/copy_rules.hpp"

#include <algorithm>

namespace clusterd {
namespace {

CopyStatus status_of_copy(NodeIndex node, Report const* report, std::string const& resource, CopyEntries const& decided) {
    CopyStatus copy;
    if (report != nullptr && report->copies.contains(resource)) copy.state = report->copies.at(resource).state;
    copy.current = decided.record && decided.record->is_current(node);
    copy.kept = decided.record && decided.record->kept == node;
    if (copy.kept && decided.record->properties.contains(damage_property(node)))
        copy.state.attributes[copy_damage_key] = decided.record->properties.at(damage_property(node));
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

// Each node has the only current copy of one part of the group's data.
void warn_of_divided_data(Spec const& spec, Decision const& decision, GroupSpec const& group, Status& status) {
    ResourceSpec const& database = *replicated_resource(group);
    auto const record = decision.copies.find(database.name);
    auto const placed = decision.groups.find(group.name);
    if (record == decision.copies.end() || placed == decision.groups.end() || !placed->second.wanted_online) return;
    for (NodeIndex const node : {NodeIndex::a, NodeIndex::b}) {
        std::string const* const storage = old_storage(group, decision, node);
        if (storage == nullptr || !record->second.is_current(node) || record->second.is_current(other(node))) continue;
        std::string const& has_database = name_of(spec, node);
        std::string const& has_files = name_of(spec, other(node));
        Advice next =
            marked_resource(group, *storage)->traits.copied
                ? advice_from(
                      "The group starts on {} when {} has caught up there. If it cannot, give up the newest files with '{}'",
                      {has_database, *storage, ctl_step("copy accept-loss " + *storage, First::choice)})
                : advice_from(
                      "Once 'drbdadm status {}' shows both replicas as UpToDate, '{}' loses nothing, and starts the group on {}. "
                      "Otherwise, give up the newest files with that command",
                      {*storage, ctl_step("mirror accept-loss " + *storage, First::choice), has_database});
        if (!database.traits.agent_replicates)
            next = next + ", or the newest commits with '" +
                   ctl_step("copy accept-loss " + database.name + " --node " + has_files, First::choice) + "'";
        status.warn(Cause::no_current_copy,
                    "Group " + group.name + " cannot run on either node: only " + has_files + " has a current copy of " + *storage +
                        ", and only " + has_database + " has a current copy of " + database.name + ".",
                    next + ".", group.name);
    }
}

}  // namespace

void add_copies_to_status(NodeView const& node, Status& status) {
    if (node.copies.empty()) return;
    DecisionPtr const acting = node.newest_known();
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
        if (acting && node.joined()) warn_of_divided_data(node.spec(), *acting, group, status);
    }
}

}  // namespace clusterd
