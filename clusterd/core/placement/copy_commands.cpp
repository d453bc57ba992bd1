#include "clusterd/core/placement/copy_commands.hpp"

#include "clusterd/core/model/catalogue.hpp"
#include "clusterd/core/model/copy_comparison.hpp"
#include "clusterd/core/model/copy_work.hpp"
#include "clusterd/core/model/mirrors.hpp"
#include "clusterd/core/model/names.hpp"
#include "clusterd/core/placement/copy_draft.hpp"

namespace clusterd {
namespace {

// Each command returns the reason for its refusal, or nothing.
class CopyCommands : CopyDraft {
public:
    using CopyDraft::CopyDraft;

    Reason apply(Command const& command, NodeIndex node) {
        bool const chooses = command.verb == Verb::accept_loss || command.verb == Verb::use;
        if (chooses && copy(node) != nullptr && is_incomplete(copy(node)->state))
            return reasons::copy_is_incomplete(resource_.name, name(node), name(other(node)));
        if (command.verb == Verb::accept_loss) return accept_loss(node);
        if (command.verb == Verb::use) return use(node);
        if (command.verb == Verb::rebuild) return rebuild(node, command.id);
        if (command.verb == Verb::verify) return verify(command.id);
        if (!entries_.record || entries_.record->kept != node) return reasons::copy_is_not_kept(resource_.name, name(node));
        if (copy(node) != nullptr && copy(node)->state.foreign && copy(node)->state.id == 0) return rebuild(node, command.id);
        give_up(node, command.id);
        return {};
    }
    [[nodiscard]] CopyEntries const& entries() const { return entries_; }

private:
    [[nodiscard]] bool is_current(NodeIndex node) const { return entries_.record && entries_.record->is_current(node); }
    [[nodiscard]] bool serves(NodeIndex node) const {
        return is_current(node) && entries_.record->last_primary == node && has_role(node, CopyRole::primary);
    }

    // A node reports its request for a mark until the promotion begins, and a request that arrives later is refused.
    [[nodiscard]] bool may_be_primary(NodeIndex node) const {
        if (!view_.member(node) || !resource_.possible[at(node)]) return false;
        if (copy(node) == nullptr || copy(node)->request || has_role(node, CopyRole::primary)) return true;
        auto const& resources = view_.reports[at(node)]->resources;
        auto const found = resources.find(resource_.name);
        return found == resources.end() ||
               (found->second.state != ResourceState::offline && found->second.state != ResourceState::failed);
    }

    Reason accept_loss(NodeIndex node) {
        if (entries_.record && (orders().undecided[0] || orders().undecided[1])) return use(node);
        if (is_current(node)) return reasons::copy_is_current(resource_.name, name(node));
        bool const runs_only_here = old_storage(group_, decision_, other(node)) && !old_storage(group_, decision_, node);
        if (is_current(other(node)) && view_.member(other(node)) && !runs_only_here)
            return reasons::copy_is_current(resource_.name, name(other(node)));
        if (!can_become_current(copy(node))) return reasons::copy_is_not_usable(resource_.name, name(node));
        choose(node);
        keep(other(node));
        return {};
    }

    Reason use(NodeIndex node) {
        if (copy(node) == nullptr || has_role(node, CopyRole::rebuilding) || !resource_.possible[at(node)])
            return reasons::copy_is_not_usable(resource_.name, name(node));
        if (CopyState const& state = copy(node)->state; !entries_.record && state.foreign_server && state.cannot_start)
            return reasons::replica_server_did_not_start(state.message);
        if (may_be_primary(other(node)))
            return copy(other(node)) == nullptr ? reasons::copy_not_reported(resource_.name, name(other(node)))
                                                : reasons::other_copy_is_primary(resource_.name, name(other(node)), group_.name);
        // A stopped server may not know its id yet, and its last report may be older than a restore.
        bool const runs = has_role(node, CopyRole::primary) || can_become_current(copy(node));
        make_only_current(node, runs ? copy(node)->state.id : 0, own_mark());
        entries_.record->last_primary = node;
        change_orders([&](CopyOrders& open) { open.chosen[at(node)] = !runs; });
        keep(other(node));
        return {};
    }

    Reason rebuild(NodeIndex node, std::string const& order) {
        if (!serves(other(node)) || may_be_primary(node) || copy(node) == nullptr)
            return reasons::rebuild_needs_primary(resource_.name, name(node), name(other(node)));
        if (std::string const obstacle = copy_property(copy(node)->state.attributes, "no-rebuild"); !obstacle.empty())
            return reasons::replica_rebuild_failed(obstacle);
        outdate(node);
        give_up(node, order);
        return {};
    }

    Reason verify(std::string const& order) {
        NodeIndex const replica = serves(NodeIndex::a) ? NodeIndex::b : NodeIndex::a;
        if (!serves(other(replica)) || !has_role(replica, CopyRole::replica) ||
            !(is_current(replica) || entries_.record->kept == replica))
            return reasons::comparison_needs_both_servers(resource_.name);
        if (is_scheduled_comparison(order) && orders().comparison.runs())
            return reasons::comparison_failed(resource_.name, "another comparison is running");
        change_orders([&](CopyOrders& open) { open.comparison = {order}; });
        return {};
    }
};

CommandVerdict copy_refusal(Reason const& why) {
    return {false, false, text_of(why), why.code};
}

bool is_managed_database(ResourceSpec const* resource) {
    return resource != nullptr && resource->traits.replicated && !resource->traits.agent_replicates;
}

}  // namespace

Reason refusal_without_reports(Spec const& spec, std::array<Report const*, 2> const& reports, bool joined, Command const& command) {
    if (command.verb <= Verb::discard || !is_copy_verb(command.verb)) return {};
    if (!is_managed_database(find_by_name(spec, command.target).resource))
        return reasons::no_such_replicated_resource(command.target);
    for (NodeIndex const node : both_copy_nodes)
        if (joined && copy_report_in(reports[at(node)], command.target) == nullptr)
            return reasons::copy_not_reported(command.target, name_of(spec, node));
    return {};
}

CommandVerdict apply_copy_command(PlanView const& view, Command const& command, Decision& decision) {
    Found const found = find_by_name(view.spec, command.target);
    if (!is_managed_database(found.resource)) return copy_refusal(reasons::no_such_replicated_resource(command.target));
    std::optional<NodeIndex> const node = command.verb == Verb::verify ? view.self : find_node(view.spec, command.to);
    if (!node)
        return copy_refusal(reasons::no_such_node(command.to, name_of(view.spec, NodeIndex::a), name_of(view.spec, NodeIndex::b)));
    std::vector<PlannedEvent> no_events;
    CopyCommands commands(view, decision, *found.group, *found.resource, no_events);
    if (Reason const refusal = commands.apply(command, *node)) return copy_refusal(refusal);
    CopyEntries entries = commands.entries();
    // Each of the other commands says which copy is right.
    if (command.verb != Verb::verify && entries.record) LastComparison{}.write(entries.record->properties);
    set_copy_entries(decision, command.target, entries);
    return {true, true, {}};
}

}  // namespace clusterd
