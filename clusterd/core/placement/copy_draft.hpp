// The entries of one replicated resource while the leader changes them, and the changes that its rules and commands share.
#pragma once

#include "clusterd/core/model/copy_orders.hpp"
#include "clusterd/core/placement/copy_rules.hpp"

namespace clusterd {

inline constexpr std::array<NodeIndex, 2> both_copy_nodes{NodeIndex::a, NodeIndex::b};

// It is null until the node's driver has reported.
CopyReport const* copy_report_in(Report const* report, std::string const& resource);
bool can_become_current(CopyReport const* copy);

class CopyDraft {
public:
    CopyDraft(PlanView const& view, Decision const& decision, GroupSpec const& group, ResourceSpec const& resource,
              std::vector<PlannedEvent>& events)
        : view_(view),
          decision_(decision),
          group_(group),
          resource_(resource),
          events_(events),
          entries_(copy_entries(decision, resource.name)) {}

protected:
    [[nodiscard]] CopyReport const* copy(NodeIndex node) const;
    [[nodiscard]] bool has_role(NodeIndex node, CopyRole role) const {
        return copy(node) != nullptr && copy(node)->state.role == role;
    }
    [[nodiscard]] std::string const& name(NodeIndex node) const;
    [[nodiscard]] std::string own_mark() const;
    [[nodiscard]] CopyOrders orders() const { return CopyOrders::read(entries_.record->properties); }

    template <class Change>
    void change_orders(Change const& change) {
        CopyOrders changed = orders();
        change(changed);
        changed.write(entries_.record->properties);
    }
    void explain(Severity severity, EventKind kind, Reason const& reason);
    void make_only_current(NodeIndex node, CopyId id, std::string mark);
    // The other copy must be current.
    void outdate(NodeIndex node);
    // The node's server must be running.
    void choose(NodeIndex node);
    void keep(NodeIndex node, CopyId only_with_id = 0);
    // The copy will be replaced with the primary's data.
    void give_up(NodeIndex node, std::string const& order);

    PlanView const& view_;
    Decision const& decision_;
    GroupSpec const& group_;
    ResourceSpec const& resource_;
    std::vector<PlannedEvent>& events_;
    CopyEntries entries_;
};

}  // namespace clusterd
