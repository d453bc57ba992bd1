#include "clusterd/core/placement/copy_rules.hpp"

#include "clusterd/core/model/catalogue.hpp"
#include "clusterd/core/model/copy_faults.hpp"
#include "clusterd/core/model/mirrors.hpp"
#include "clusterd/core/model/names.hpp"
#include "clusterd/core/placement/copy_draft.hpp"
#include "clusterd/core/placement/copy_questions.hpp"

namespace clusterd {
namespace {

// A peer whose copy may be current gets this long to return before the cluster accepts a loss.
constexpr Duration wait_for_current_peer = std::chrono::seconds(10);
constexpr std::array<CopyId, 2> agent_ids{1, 1};  // No real id is 1.

Reason reason_to_mark(MarkCause cause) {
    switch (cause) {
        case MarkCause::promotion:
            return reasons::mark_for_promotion();
        case MarkCause::peer_lost:
            return reasons::mark_for_lost_node();
        case MarkCause::replica_disconnected:
            return reasons::mark_for_disconnection();
        case MarkCause::replica_behind:
            return reasons::mark_for_lag();
        case MarkCause::replica_changed:
            return reasons::mark_for_changed_replica();
        case MarkCause::unconfirmed:
            break;
    }
    return reasons::mark_for_unknown_setting();
}

class CopyPlanning : CopyDraft {
public:
    using CopyDraft::CopyDraft;

    CopyEntries run() {
        // The entries of a resource that had another type under the same name say nothing about this one.
        if (entries_.record && (entries_.record->ids == agent_ids) != resource_.traits.agent_replicates) entries_ = {};
        if (resource_.traits.agent_replicates) {
            follow_agent();
            return entries_;
        }
        if (!entries_.record) choose_first_copy();
        if (!entries_.record) return entries_;
        compare_ids();
        release_kept_copy();
        entries_ = plan_copy_questions(*this);
        record_damage();
        take_owner_requests();
        if (resource_.replication.accepts_loss) accept_loss();
        return entries_;
    }

private:
    // The node's server has finished starting, or has failed to start.
    bool has_settled(NodeIndex node) const {
        if (!resource_.possible[at(node)]) return true;
        CopyReport const* const report = copy(node);
        if (report == nullptr) return false;
        CopyState const& state = report->state;
        if (state.foreign_server) return false;
        return state.role == CopyRole::replica || (state.role == CopyRole::stopped && (state.needs_rebuild || state.cannot_start));
    }
    bool has_data(NodeIndex node) const { return copy(node) != nullptr && copy(node)->state.has_data; }
    // A server that cannot start may have its data on a filesystem that is not mounted.
    bool is_known_to_be_empty(NodeIndex node) const {
        return copy(node) != nullptr && copy(node)->state.role == CopyRole::replica && !has_data(node);
    }
    NodeIndex owner() const { return decision_.groups.at(group_.name).owner; }

    // The agent reports the id 1 while it allows a promotion.
    void follow_agent() {
        if (!entries_.record) {
            entries_.record.emplace().ids = agent_ids;
            entries_.record->missing = {true, true};
        }
        compare_ids();
        // A score ends with its server, so a standby that does not report has none.
        if (copy(other(owner())) == nullptr) entries_.record->missing[at(other(owner()))] = true;
        // The servers of an offline resource stop one after the other, which must not move the group.
        GroupDecision const& placed = decision_.groups.at(group_.name);
        if (!placed.wanted_online || placed.held_offline.contains(resource_.name) || placed.holds.contains(resource_.name))
            entries_.record->missing = {};
        for (NodeIndex const node : both_copy_nodes) {
            if (copy(node) == nullptr) continue;
            for (auto const& [key, value] : copy(node)->state.properties) {
                if (value.empty())
                    entries_.record->properties.erase(key);
                else
                    entries_.record->properties[key] = value;
            }
        }
    }

    void choose_first_copy() {
        NodeIndex chosen = view_.self;
        if (view_.joined) {
            if (!has_settled(NodeIndex::a) || !has_settled(NodeIndex::b)) return;
            if (has_data(NodeIndex::a) && has_data(NodeIndex::b)) return;
            bool const peer_is_better = has_data(other(owner())) || (!has_data(owner()) && !can_become_current(copy(owner())));
            chosen = peer_is_better ? other(owner()) : owner();
        } else if (view_.forced || !has_data(chosen) || copy(chosen)->state.foreign) {
            return;  // The absent node may have the production data.
        }
        if (!can_become_current(copy(chosen))) return;
        choose(chosen);
        if (!is_known_to_be_empty(other(chosen))) keep(other(chosen));
        explain(Severity::info, EventKind::copy_current, reasons::first_copy_chosen(resource_.name, name(chosen)));
    }

    void compare_ids() {
        CopyRecord& record = *entries_.record;
        for (NodeIndex const node : both_copy_nodes)
            if (copy(node) != nullptr)
                record.missing[at(node)] = record.ids[at(node)] != 0 && copy(node)->state.id != record.ids[at(node)];
    }

    // The record outlasts a crash of the damaged primary, and the loss of its node.
    void record_damage() {
        CopyRecord& record = *entries_.record;
        for (NodeIndex const node : both_copy_nodes) {
            bool const serves = record.last_primary == node && has_role(node, CopyRole::primary);
            std::string const damage = serves ? copy_property(copy(node)->state.attributes, copy_damage_key) : "";
            if (!damage.empty())
                record.properties.try_emplace(damage_property(node), damage);
            else if (serves || (record.last_primary != node && record.kept != node))
                record.properties.erase(damage_property(node));
        }
    }

    void take_owner_requests() {
        GroupDecision const& placed = decision_.groups.at(group_.name);
        CopyReport const* const asked = copy(placed.owner);
        if (asked == nullptr || !entries_.record->is_current(placed.owner)) return;
        // Once the owner has released the group, the other node may already be relying on its own copy.
        if (placed.draining_to && !may_stay(view_, group_, placed)) return;
        if (asked->request)
            mark_peer(*asked->request);
        else if (asked->target)
            withdraw_mark(*asked->target);
        else if (asked->falls_short)
            give_back();
    }

    void mark_peer(MarkRequest const& request) {
        if (entries_.mark && entries_.mark->mark == request.mark) return;
        if (request.cause == MarkCause::promotion && orders().undecided[at(other(owner()))]) return;
        bool const news = !entries_.mark;
        // A rewind would leave the damage in place, and the copy would then count as current.
        bool const leaves_damage =
            entries_.record->last_primary != owner() && entries_.record->properties.contains(damage_property(other(owner())));
        make_only_current(owner(), copy(owner())->state.id, request.mark);
        entries_.record->last_primary = owner();
        if (leaves_damage) keep(other(owner()));
        if (!news) return;
        explain(request.cause == MarkCause::promotion ? Severity::info : Severity::warning, EventKind::copy_outdated,
                reasons::copy_marked_outdated(resource_.name, name(other(owner())), reason_to_mark(request.cause)));
    }

    void withdraw_mark(SyncTarget const& target) {
        NodeIndex const standby = other(owner());
        if (!entries_.mark || entries_.mark->mark != target.mark || !can_become_current(copy(standby))) return;
        if (entries_.record->kept == standby || orders().replace[at(standby)]) return;
        CopyState const& replica = copy(standby)->state;
        if (replica.id != target.replica || !replica.position.reaches(target.position)) return;
        entries_.mark.reset();
        entries_.record->ids[at(standby)] = replica.id;
        entries_.record->missing[at(standby)] = false;
        explain(Severity::info, EventKind::copy_current, reasons::copy_became_current(resource_.name, name(standby)));
    }

    // The demoted primary is still current, because the new owner has not had its mark committed.
    void give_back() {
        NodeIndex const previous = other(owner());
        if (!entries_.record->is_current(previous)) return;
        // Neither node could run the group then. While the group stays here, its other data catches up.
        if (old_storage(group_, decision_, previous) != nullptr) return;
        make_only_current(previous, entries_.record->ids[at(previous)], own_mark());
        explain(Severity::warning, EventKind::copy_outdated,
                reasons::copy_marked_outdated(resource_.name, name(owner()), reasons::mark_for_short_replica()));
    }

    void release_kept_copy() {
        std::optional<NodeIndex>& kept = entries_.record->kept;
        if (!kept || !can_become_current(copy(*kept))) return;
        CopyId const kept_id = entries_.record->kept_id;
        if (!has_data(*kept) || (kept_id != 0 && copy(*kept)->state.id != kept_id)) kept.reset();
    }

    // The last primary has the newest data, unless it has lost everything.
    void accept_loss() {
        CopyRecord const& record = *entries_.record;
        CopyOrders const open = orders();
        if (open.undecided[0] || open.undecided[1] || open.chosen[0] || open.chosen[1]) return;
        NodeIndex chosen = record.last_primary;
        if (view_.joined) {
            if (record.is_current(NodeIndex::a) || record.is_current(NodeIndex::b)) return;
            if (!has_settled(NodeIndex::a) || !has_settled(NodeIndex::b)) return;
            if (!has_data(chosen) && (has_data(other(chosen)) || !can_become_current(copy(chosen)))) chosen = other(chosen);
        } else {
            if (chosen != view_.self || record.is_current(chosen) || !has_data(chosen) || !view_.may_take_over) return;
            if (old_storage(group_, decision_, chosen) != nullptr) return;  // The loss would not let the group start.
            if (record.is_current(other(chosen)) && view_.alone_for < wait_for_current_peer) return;
        }
        if (can_become_current(copy(chosen))) accept_loss_with(chosen);
    }

    void accept_loss_with(NodeIndex chosen) {
        CopyRecord const& record = *entries_.record;
        // An absent copy that turns out to have been current is the only one with every acknowledged write.
        if (record.kept != other(chosen) && (view_.forced || record.is_current(other(chosen))))
            keep(other(chosen), record.ids[at(other(chosen))]);
        bool const may_lack_data = !has_data(chosen) || chosen != record.last_primary;
        if (may_lack_data && !is_known_to_be_empty(other(chosen))) keep(other(chosen));
        choose(chosen);
        explain(Severity::critical, EventKind::loss_accepted, reasons::loss_accepted_automatically(resource_.name, name(chosen)));
    }
};

}  // namespace

CopyEntries copy_entries(Decision const& decision, std::string const& resource) {
    CopyEntries entries;
    if (auto const found = decision.copies.find(resource); found != decision.copies.end()) entries.record = found->second;
    if (auto const found = decision.old_copies.find(resource); found != decision.old_copies.end()) entries.mark = found->second;
    return entries;
}

void set_copy_entries(Decision& decision, std::string const& resource, CopyEntries entries) {
    if (entries.record)
        decision.copies[resource] = std::move(*entries.record);
    else
        decision.copies.erase(resource);
    if (entries.mark)
        decision.old_copies[resource] = std::move(*entries.mark);
    else
        decision.old_copies.erase(resource);
}

CopyEntries plan_copies(PlanView const& view, Decision const& decision, GroupSpec const& group, ResourceSpec const& resource,
                        std::vector<PlannedEvent>& events) {
    return CopyPlanning(view, decision, group, resource, events).run();
}

bool forget_current_copies(Spec const& spec, Decision& decision) {
    bool changed = false;
    for (auto& [name, record] : decision.copies) {
        ResourceSpec const* const resource = find_by_name(spec, name).resource;
        if (resource != nullptr && resource->traits.agent_replicates) continue;
        // A lost decision may have carried out or withdrawn an order.
        CopyProperties const before = record.properties;
        CopyOrders{.undecided = CopyOrders::read(before).undecided}.write(record.properties);
        changed = changed || record.ids != std::array<CopyId, 2>{} || record.properties != before;
        record.ids = {};
        record.missing = {};
    }
    return changed;
}

}  // namespace clusterd
