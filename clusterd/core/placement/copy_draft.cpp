#include "clusterd/core/placement/copy_draft.hpp"

#include "clusterd/core/model/names.hpp"

namespace clusterd {

CopyReport const* copy_report_in(Report const* report, std::string const& resource) {
    if (report == nullptr) return nullptr;
    auto const found = report->copies.find(resource);
    return found == report->copies.end() || found->second.state.role == CopyRole::unknown ? nullptr : &found->second;
}

bool can_become_current(CopyReport const* copy) {
    return copy != nullptr && copy->state.role == CopyRole::replica && copy->state.id != 0;
}

// A report from an earlier term may be older than the ids that another leader has recorded since.
CopyReport const* CopyDraft::copy(NodeIndex node) const {
    Report const* const report = view_.reports[at(node)];
    if (node != view_.self && report != nullptr && report->under.term != decision_.id.term) return nullptr;
    return copy_report_in(report, resource_.name);
}

std::string const& CopyDraft::name(NodeIndex node) const {
    return name_of(view_.spec, node);
}

std::string CopyDraft::own_mark() const {
    return std::to_string(decision_.id.term) + "/" + std::to_string(decision_.id.index);
}

void CopyDraft::explain(Severity severity, EventKind kind, Reason const& reason) {
    events_.push_back({severity, group_.name, text_of(reason), kind, {}, false, reason.code});
}

void CopyDraft::make_only_current(NodeIndex node, CopyId id, std::string mark) {
    CopyRecord& record = entries_.record ? *entries_.record : entries_.record.emplace();
    record.ids = {};
    record.ids[at(node)] = id;
    record.missing = {};
    if (record.kept == node) record.kept.reset();
    change_orders([node](CopyOrders& open) {
        open.chosen = {};
        open.undecided[at(node)] = false;
        open.replace[at(node)] = {};
    });
    bool const was_marked = entries_.mark && entries_.mark->node == other(node);
    entries_.mark = OldCopy{other(node), was_marked ? entries_.mark->since_wall_ms : view_.now.wall_ms, std::move(mark)};
}

void CopyDraft::outdate(NodeIndex node) {
    make_only_current(other(node), entries_.record->ids[at(other(node))], own_mark());
}

void CopyDraft::choose(NodeIndex node) {
    make_only_current(node, copy(node)->state.id, own_mark());
    entries_.record->last_primary = node;
}

void CopyDraft::keep(NodeIndex node, CopyId only_with_id) {
    entries_.record->kept = node;
    entries_.record->kept_id = only_with_id;
    change_orders([node](CopyOrders& open) {
        open.undecided[at(node)] = false;
        open.replace[at(node)] = {};
    });
}

void CopyDraft::give_up(NodeIndex node, std::string const& order) {
    if (entries_.record->kept == node) entries_.record->kept.reset();
    change_orders([&](CopyOrders& open) {
        open.undecided[at(node)] = false;
        open.replace[at(node)] = {order, copy(node) != nullptr ? copy(node)->state.id : 0};
    });
}

}  // namespace clusterd
