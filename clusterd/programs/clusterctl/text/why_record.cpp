#include "clusterd/programs/clusterctl/text/why_record.hpp"

#include <algorithm>

namespace clusterd::tool {
namespace {

class GroupRecord {
public:
    GroupRecord(Known const& known, GroupStatus const& group) : known_(known), group_(group) {
        if (group.owner) node_ = known.status.nodes[at(group.draining_to.value_or(*group.owner))].name;
        find_placement();
        find_move();
    }

    void tell(ResourceStatus const* resource, Why& why) const {
        if (move_ != nullptr) why.took = *move_;
        if (placed_ != nullptr) tell_grounds(why);
        for (EventRecord const& event : known_.events) {
            if (!is_about_group(event) || !is_later(event) || std::ranges::count(why.chain, event) > 0) continue;
            if (placed_ != nullptr && event.links.cause == group_.cause) {
                why.chain.push_back(event);
            } else if (resource == nullptr || touches(event, *resource)) {
                why.since.push_back(event);
                if (is_change(event) && (!why.change || why.change->links.decision <= event.links.decision)) why.change = event;
            }
        }
    }

private:
    // The event may be missing: an older version made the decision, or the history has dropped the event.
    void find_placement() {
        for (EventRecord const& event : known_.events) {
            if (event.group != group_.name || event.links.placed_on.empty()) continue;
            if (placed_ == nullptr || placed_->links.decision <= event.links.decision) placed_ = &event;
        }
        if (placed_ != nullptr && (placed_->links.cause != group_.cause || placed_->links.placed_on != node_)) placed_ = nullptr;
    }

    void find_move() {
        FailoverRecord const* newest = nullptr;
        for (FailoverRecord const& move : known_.failovers) {
            if (move.group != group_.name) continue;
            if (newest == nullptr || newest->start_wall_ms <= move.start_wall_ms) newest = &move;
            if (placed_ != nullptr && move.decision == placed_->links.decision) move_ = &move;
        }
        if (newest == nullptr) return;
        // An older version has moved the group since, perhaps away and back for the same cause.
        if (placed_ != nullptr && !newest->decision.exists() && newest->start_wall_ms > placed_->time_ms) placed_ = nullptr;
        if (placed_ == nullptr)
            move_ = newest->cause == group_.cause && newest->to == node_ && !group_.draining_to ? newest : nullptr;
    }

    void tell_grounds(Why& why) const {
        for (std::string const& id : placed_->links.led_by) {
            // A node that has lost its last events uses their ids again.
            auto const found = std::find_if(known_.events.rbegin(), known_.events.rend(), [&](EventRecord const& event) {
                return event.id == id && event.links.decision <= placed_->links.decision;
            });
            if (found != known_.events.rend()) why.chain.push_back(*found);
        }
        why.decided = why.chain.size();
        why.chain.push_back(*placed_);
    }

    bool is_about_group(EventRecord const& event) const {
        if (event.group == group_.name || std::ranges::count(group_.resources, event.resource, &ResourceStatus::name) > 0)
            return true;
        if (!event.group.empty() || event.links.cause.empty()) return false;
        return event.links.affects.empty() ? event.node == node_ : std::ranges::count(event.links.affects, group_.name) > 0;
    }

    // Decisions give the order, because the nodes' clocks may differ. Only an event without a decision is ordered by its time.
    bool is_later(EventRecord const& event) const {
        if (placed_ == nullptr) return true;
        return event.links.decision.exists() ? event.links.decision >= placed_->links.decision : event.time_ms > placed_->time_ms;
    }

    bool is_change(EventRecord const& event) const {
        if (event.links.cause.empty() || event.links.cause == group_.cause || !event.links.placed_on.empty()) return false;
        if (placed_ == nullptr && move_ != nullptr && event.time_ms < move_->start_wall_ms) return false;
        return event.resource.empty() || event.node == node_;
    }

    // The failure of another resource matters if this resource was restarted with it.
    static bool touches(EventRecord const& event, ResourceStatus const& resource) {
        if (event.resource.empty() || event.resource == resource.name) return true;
        return !event.links.cause.empty() && resource.report.since_wall_ms >= event.time_ms;
    }

    Known const& known_;
    GroupStatus const& group_;
    std::string node_;  // where the group is, or is going
    EventRecord const* placed_ = nullptr;
    FailoverRecord const* move_ = nullptr;
};

}  // namespace

void read_record(Known const& known, GroupStatus const& group, ResourceStatus const* resource, Why& why) {
    why.cause = group.cause;
    GroupRecord(known, group).tell(resource, why);
}

}  // namespace clusterd::tool
