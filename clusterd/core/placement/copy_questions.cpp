#include "clusterd/core/placement/copy_questions.hpp"

#include "clusterd/core/model/catalogue.hpp"
#include "clusterd/core/model/copy_comparison.hpp"
#include "clusterd/core/model/copy_faults.hpp"
#include "clusterd/core/model/copy_proof.hpp"
#include "clusterd/core/model/replacement.hpp"

namespace clusterd {
namespace {

class CopyQuestions : CopyDraft {
public:
    explicit CopyQuestions(CopyDraft const& draft) : CopyDraft(draft) {}

    CopyEntries run() {
        for (NodeIndex const node : both_copy_nodes) {
            if (copy(node) == nullptr) continue;
            carry_out_orders(node);
            examine(node);
        }
        // A promotion can be under way when unknown data appears. The question then comes too late.
        for (NodeIndex const node : both_copy_nodes)
            if (copy(node) == nullptr && orders().undecided[at(node)] && has_role(other(node), CopyRole::primary)) keep(node);
        if (orders().comparison.runs()) follow_comparison();
        return entries_;
    }

private:
    using Verdict = ComparisonState::Verdict;

    void carry_out_orders(NodeIndex node) {
        CopyOrders const open = orders();
        bool const superseded = entries_.record->last_primary != node;  // A leader of version 0.2.0 has chosen the other copy.
        if (open.chosen[at(node)] && superseded)
            change_orders([](CopyOrders& changed) { changed.chosen = {}; });
        else if (open.chosen[at(node)] && can_become_current(copy(node)))
            choose(node);
        // Without an id, the order could not tell this data from a later restore.
        CopyState const& state = copy(node)->state;
        if (state.foreign && state.id == 0 && open.replace[at(node)].covers(state) && !has_role(other(node), CopyRole::primary))
            keep(node);
        if (open.replace[at(node)] && Replacement::is_finished(open.replace[at(node)], copy(node)->state))
            change_orders([node](CopyOrders& changed) { changed.replace[at(node)] = {}; });
    }

    void examine(NodeIndex node) {
        CopyRecord& record = *entries_.record;
        CopyState const& state = copy(node)->state;
        bool const unknown = has_unknown_data(record, node, state);
        bool const peer_serves = has_role(other(node), CopyRole::primary);
        if (unknown) record.missing[at(node)] = record.ids[at(node)] != 0;
        // A replica that has merely gone back in time is no reason to keep the last primary waiting.
        bool const is_old_replica = state.attributes.contains(copy_untouched_key) && record.last_primary != node && !record.kept;
        if (unknown && (peer_serves || is_old_replica) && record.kept != node) {
            keep(node);
            explain(Severity::warning, EventKind::replica_problem, reasons::unknown_copy_preserved(resource_.name, name(node)));
        }
        // The last primary's log has grown under another server, so only that copy has every write.
        if (state.foreign && record.last_primary == node && record.is_current(node) && record.ids[at(other(node))] != 0)
            outdate(other(node));
        bool const undecided = !peer_serves && (state.foreign_server || (unknown && record.kept != node));
        if (undecided == orders().undecided[at(node)]) return;
        change_orders([&](CopyOrders& changed) { changed.undecided[at(node)] = undecided; });
        if (undecided && !state.foreign_server)
            explain(Severity::warning, EventKind::replica_problem, reasons::copy_needs_choice(resource_.name, name(node)));
    }

    // Each driver reaches its own verdict from both nodes' digests.
    ComparisonState comparison_so_far(NodeIndex primary) const {
        ComparisonState ordered = orders().comparison;
        if (!has_role(primary, CopyRole::primary) || !has_role(other(primary), CopyRole::replica) ||
            !entries_.record->is_current(primary))
            return {ordered.name, Verdict::failed, text_of(reasons::comparison_interrupted())};
        if (is_scheduled_comparison(ordered.name) && !entries_.record->is_current(other(primary)))
            return {ordered.name, Verdict::failed, "the replica is no longer current"};
        ComparisonState first = ComparisonState::read(copy(primary)->state.attributes);
        ComparisonState second = ComparisonState::read(copy(other(primary))->state.attributes);
        if (first.name == ordered.name && first.verdict == Verdict::failed) return first;
        if (second.name == ordered.name && second.verdict == Verdict::failed) return second;
        return first.name == ordered.name && second.name == ordered.name && first.verdict == second.verdict ? first : ordered;
    }

    void follow_comparison() {
        NodeIndex const replica = other(entries_.record->last_primary);
        ComparisonState const result = comparison_so_far(other(replica));
        change_orders([&](CopyOrders& changed) { changed.comparison = result; });
        if (result.runs()) return;
        LastComparison last = LastComparison::read(entries_.record->properties);
        last.take(result, view_.now.wall_ms);
        last.write(entries_.record->properties);
        bool const is_scheduled = is_scheduled_comparison(result.name);
        // Commits would wait for the replica, although nobody knows which copy is right.
        if (is_scheduled && resource_.replication.mode == ReplicationMode::strict) return;
        if (result.verdict == Verdict::equal && !is_scheduled && entries_.record->kept == replica) give_up(replica, result.name);
        if (result.verdict != Verdict::different) return;
        outdate(replica);
        if (is_scheduled && may_rebuild_unasked(replica)) return rebuild_unasked(replica, result);
        keep(replica);
        explain(Severity::error, EventKind::copy_outdated, reasons::copies_differ(resource_.name, name(replica), result.details));
    }

    // The primary may be the copy that is wrong, so the replica's data must survive, and an operator must have seen the last.
    bool may_rebuild_unasked(NodeIndex replica) const {
        CopyProperties const& own = copy(replica)->state.attributes;
        CopyProperties const& primary = copy(other(replica))->state.attributes;
        bool const has_earlier_one = own.contains(differing_copy_key) || primary.contains(differing_copy_key);
        return own.contains(copy_sets_aside_key) && !has_earlier_one && !primary.contains(copy_damage_key);
    }

    void rebuild_unasked(NodeIndex replica, ComparisonState const& result) {
        give_up(replica, result.name);
        LastComparison{}.write(entries_.record->properties);
        entries_.record->properties[rebuilt_for_key] = result.details;
        explain(Severity::error, EventKind::copy_outdated,
                reasons::copy_marked_outdated(resource_.name, name(replica),
                                              "it differs in " + result.details + ". Its data is set aside, and it is rebuilt"));
    }
};

}  // namespace

CopyEntries plan_copy_questions(CopyDraft const& draft) {
    return CopyQuestions(draft).run();
}

}  // namespace clusterd
