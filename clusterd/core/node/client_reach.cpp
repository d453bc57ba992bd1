#include "clusterd/core/node/client_reach.hpp"

#include "clusterd/core/model/catalogue.hpp"
#include "clusterd/core/node/node_view.hpp"

#include <algorithm>

namespace clusterd {
namespace {

constexpr Duration cut_off_patience = std::chrono::seconds(10);
constexpr Duration reach_round_lifetime = std::chrono::seconds(3);
constexpr int answers_that_are_usual = 2;

bool is_online_in(Report const* report, std::string const& resource) {
    if (report == nullptr) return false;
    auto const found = report->resources.find(resource);
    return found != report->resources.end() && found->second.state == ResourceState::online;
}

}  // namespace

void ClientReach::Trail::note(Instant now, bool answered) {
    probed = now;
    if (answered) answered_at = now;
    answers_in_a_row = answered ? std::min(answers_in_a_row + 1, answers_that_are_usual) : 0;
    is_usual = is_usual || answers_in_a_row == answers_that_are_usual;
}

void ClientReach::take(Instant now, event::ReachObserved const& round) {
    using Router = event::ReachObserved::Router;
    last_round_ = now;
    NodeTrail& prober = nodes_[at(round.node)];
    prober.router_is_prompt = round.router_is_prompt;
    if (round.router == Router::none)
        prober.router = {};
    else
        prober.router.note(now, round.router == Router::answers);
    for (auto const& [name, answered] : round.addresses) {
        Address& address = addresses_[name];
        address.trail.note(now, answered);
        if (answered) address.is_cut_off = false;
    }
    for (auto const& [name, arrived] : round.clients) {
        Address& address = addresses_[name];
        address.without_clients_at = arrived ? long_ago : now;
        if (arrived) address.is_cut_off = false;
    }
}

// The same evidence shows that a standby is cut off, except that a standby has no clients.
bool ClientReach::seems_cut_off(NodeView const& node, std::string const& name, Address const& address) const {
    Instant const recent = node.now.mono - reach_round_lifetime;
    if (!has_lost_router(self_) || nodes_[at(self_)].router.probed < recent) return false;
    if (nodes_[at(node.peer())].router.answered_at < recent) return false;
    if (!address.trail.is_lost() || address.trail.probed < recent) return false;
    auto const reports = node.known_reports();
    if (is_online_in(reports[at(self_)], name)) return address.without_clients_at >= recent;
    return is_online_in(reports[at(node.peer())], name);
}

// Only an answer or a client ends the obstacle. It would otherwise end with the move, and the group could fail back.
void ClientReach::observe(NodeView const& node, event::ReachObserved const& round, Reconciler& reconciler) {
    Instant const now = node.now.mono;
    take(now, round);
    std::erase_if(addresses_, [&reconciler](auto const& entry) { return reconciler.group_of(entry.first) == nullptr; });
    for (auto& [name, address] : addresses_) {
        address.suspected_since = seems_cut_off(node, name, address) ? std::min(address.suspected_since, now) : forever;
        address.is_cut_off = has_lost_router(self_) && (address.is_cut_off || address.suspected_since <= now - cut_off_patience);
        reconciler.note_cut_off(node.now, name,
                                address.is_cut_off ? text_of(reasons::node_is_cut_off(node.self_name(), node.peer_name())) : "");
    }
}

bool ClientReach::is_lost(std::string const& address) const {
    auto const found = addresses_.find(address);
    return found != addresses_.end() && found->second.trail.is_lost();
}

// A trail that is no longer probed, as after the peer's loss, must not keep the rounds quick.
bool ClientReach::needs_quick_rounds() const {
    Instant const recent = last_round_ - reach_round_lifetime;
    auto const is_unsettled = [recent](Trail const& trail) { return trail.probed >= recent && trail.is_unsettled(); };
    return std::ranges::any_of(nodes_, is_unsettled, &NodeTrail::router) ||
           std::ranges::any_of(addresses_, [&](auto const& entry) { return is_unsettled(entry.second.trail); });
}

}  // namespace clusterd
