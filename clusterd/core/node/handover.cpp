#include "clusterd/core/node/handover.hpp"

#include "clusterd/core/placement/planner.hpp"

#include <utility>

namespace clusterd {
namespace {

bool was_draining_to(NodeIndex destination, std::string const& group, Decision const* decision) {
    if (!decision) return false;
    auto const found = decision->groups.find(group);
    return found != decision->groups.end() && found->second.draining_to == destination;
}

// Its hold may be only in the decision that ends the move.
bool has_disabled_unit(GroupSpec const& group, Report const& report) {
    return std::ranges::any_of(group.resources, [&report](ResourceSpec const& each) {
        auto const found = can_be_held(each) ? report.resources.find(each.name) : report.resources.end();
        return found != report.resources.end() && found->second.disabled;
    });
}

}  // namespace

std::vector<GroupSpec const*> Handover::follow(Decision const* previous, Decision const* current) {
    std::vector<GroupSpec const*> arriving;
    outgoing_.clear();
    incoming_.clear();
    if (!current) return arriving;
    bool const config_is_active = current->config && current->config->hash == node_.config->hash;
    for (auto const& [name, group] : current->groups) {
        if (!group.draining_to || *group.draining_to == group.owner) continue;
        if (group.owner == node_.self()) {
            outgoing_.insert(name);
            if (!previous) released_here_.insert(name);  // An earlier worker may have released it.
            continue;
        }
        incoming_.insert(name);
        if (!group.wanted_online || !config_is_active || was_draining_to(node_.self(), name, previous)) continue;
        if (auto const found = node_.groups.find(name); found != node_.groups.end()) arriving.push_back(found->second);
    }
    std::erase_if(released_here_, [this](std::string const& name) { return !outgoing_.contains(name); });
    auto const not_incoming = [this](std::string const& name) { return !incoming_.contains(name); };
    if (std::erase_if(released_by_peer_, not_incoming) != 0) reconciler_.let_go(released_by_peer_);
    unchecked_ = {};
    checked_under_ = {};
    checked_proposal_ = nullptr;
    return arriving;
}

void Handover::peer_supports_release() {
    peer_supports_release_ = true;
    note_peer_news();
}

void Handover::note_peer_news(std::string const& group) {
    if (incoming_.contains(group)) unchecked_.groups.insert(group);
}

// A release stays valid if the peer is lost, until another decision is made or this node's permit expires.
void Handover::take_released_groups() {
    if (incoming_.empty() || (!unchecked_.all && unchecked_.groups.empty())) return;
    Report const* const report = node_.known_reports()[at(node_.peer())];
    if (!peer_supports_release_ || !node_.may_start() || !report) return;
    Decision const& acting = *node_.replication.acting();
    if (acting.config->hash != node_.config->hash || report->under != acting.id) return;
    Unchecked const news = std::exchange(unchecked_, {false, {}});
    std::size_t const known = released_by_peer_.size();
    for (std::string const& name : news.all ? incoming_ : news.groups) {
        if (!incoming_.contains(name) || !is_stopped(name, *report)) continue;
        if (has_disabled_unit(*node_.groups.at(name), *report)) continue;
        // The proposal that cancels the move may never be committed, so the group is checked again.
        Groups& destination = is_being_cancelled(name, node_.self()) ? unchecked_.groups : released_by_peer_;
        destination.insert(name);
    }
    if (released_by_peer_.size() != known) reconciler_.let_go(released_by_peer_);
}

void Handover::forget_peer_releases() {
    if (released_by_peer_.empty()) return;
    released_by_peer_.clear();
    reconciler_.let_go(released_by_peer_);
}

// The result is no decision if a report of "all stopped" would release a group that stays here, or that a leader may keep here.
DecisionId Handover::decision_to_report_under() {
    if (!node_.replication.confirmed()) return {};
    DecisionId const acting = node_.replication.acting()->id;
    if (outgoing_.empty()) return acting;
    if (DecisionPtr const& proposal = node_.replication.proposed(); proposal != checked_proposal_) {
        checked_proposal_ = proposal;
        auto const stays = [this](std::string const& name) { return is_being_cancelled(name, node_.peer()); };
        proposal_cancels_ = std::any_of(outgoing_.begin(), outgoing_.end(), stays);
    }
    bool const may_release = node_.joined() && acting.term == node_.membership.term() && !(checked_proposal_ && proposal_cancels_);
    return may_release ? acting : DecisionId{};
}

void Handover::note_own_report() {
    Report const& own = reconciler_.report();
    if (outgoing_.empty() || !own.under.exists()) return;
    Groups changed;
    for (std::string const* resource : reconciler_.news().resources) changed.insert(*reconciler_.group_of(*resource));
    bool const check_all = reconciler_.news().whole || std::exchange(checked_under_, own.under) != own.under;
    for (std::string const& name : check_all ? outgoing_ : changed)
        if (outgoing_.contains(name) && is_stopped(name, own)) released_here_.insert(name);
}

// This node leads, and has proposed that the group does not go to `destination`.
bool Handover::is_being_cancelled(std::string const& group, NodeIndex destination) const {
    DecisionPtr const& proposal = node_.replication.proposed();
    if (!proposal) return false;
    auto const found = proposal->groups.find(group);
    return found == proposal->groups.end() || found->second.draining_to.value_or(found->second.owner) != destination;
}

bool Handover::is_stopped(std::string const& group, Report const& report) const {
    auto const found = node_.groups.find(group);
    return found != node_.groups.end() && all_stopped(*found->second, report);
}

}  // namespace clusterd
