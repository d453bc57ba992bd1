#include "clusterd/core/node/live_steps.hpp"

#include "clusterd/core/model/catalogue.hpp"
#include "clusterd/core/model/cause.hpp"

#include <algorithm>

namespace clusterd {
namespace {

// How long a change waits for its new links and its faster heartbeats to work.
constexpr Duration trial_timeout = std::chrono::seconds(5);
constexpr int heartbeats_before_switch = 3;
// Closing a link can interrupt the sync channel, which still carries the result of the command just after the switch.
constexpr Duration old_links_linger = std::chrono::seconds(2);

bool has_floating_address(Spec const& spec) {
    auto const floats = [](ResourceSpec const& resource) { return resource.traits.floating_address; };
    return std::any_of(spec.groups.begin(), spec.groups.end(),
                       [&](GroupSpec const& group) { return std::any_of(group.resources.begin(), group.resources.end(), floats); });
}

}  // namespace

bool LiveSteps::both_have_base() const {
    return node_.joined() && node_.replication.base() && !node_.replication.base_unproven();
}

void LiveSteps::observe() {
    DecisionPtr const& base = node_.replication.base();
    if (!both_have_base() || !base->transition.in_progress()) {
        step_.term = 0;
        step_since_ = node_.now.mono;
        return;
    }
    Step step{node_.membership.term(), base->config->spec.timing, base->transition};
    if (step == step_) return;
    step_ = std::move(step);
    step_since_ = node_.now.mono;
}

Reason LiveSteps::refusal(SteppedSettings settings, Spec const& next) const {
    if (!settings.any()) return {};
    if (!node_.joined()) return reasons::live_change_needs_peer(node_.peer_name());
    if (!facts_.has_peers_facts) return reasons::live_change_needs_facts(node_.peer_name());
    if (!settings.timing || next.timing.permit >= shortest_permit_without_gate || !has_floating_address(next)) return {};
    for (NodeIndex const node : {NodeIndex::a, NodeIndex::b})
        if (facts_.lacks_gate[at(node)]) return reasons::short_permit_needs_gate(name_of(next, node));
    return {};
}

void LiveSteps::announce(SteppedSettings settings, Spec const& next, Decision& draft) {
    if (settings.links) draft.transition.other_links = links_of(next);
    if (!settings.timing) return;
    Timing const present = timing_in_force(&draft, next);
    draft.transition.wait = std::max(present.longest_permit(), next.timing.permit);
    draft.transition.heartbeat = std::min(present.heartbeat, next.timing.heartbeat);
}

bool LiveSteps::any_link_works(Spec const& spec) const {
    std::vector<LinkEnds> const links = links_of(spec);
    std::vector<LinkEnds> const& working = facts_.working_links;
    return std::find_first_of(links.begin(), links.end(), working.begin(), working.end()) != links.end();
}

Reason LiveSteps::unmet_condition(SteppedSettings settings, Spec const& next) const {
    if (settings.links && !any_link_works(next)) return reasons::no_new_link_works();
    if (!settings.timing) return {};
    // A shorter `suspect` would end the term at once unless the faster heartbeats already arrive.
    Duration const heartbeat = node_.membership.surroundings().timing.heartbeat;
    bool const in_time = node_.membership.peer_view().echoed_within(node_.now, next.timing.suspect);
    if (in_time && time_in_step() >= heartbeats_before_switch * heartbeat) return {};
    return reasons::heartbeats_too_slow_for_timing(to_ms(next.timing.suspect));
}

bool LiveSteps::has_waited_too_long() const {
    return time_in_step() > trial_timeout + heartbeats_before_switch * node_.membership.surroundings().timing.heartbeat;
}

bool LiveSteps::vote_is_withdrawn() const {
    DecisionPtr const& base = node_.replication.base();
    return base->transition.vote_suspended && base->stores[at(Voter::quorum_disk)] == 0;
}

void LiveSteps::switch_to(Spec const& next, Decision& draft) {
    Spec const& previous = draft.config->spec;
    if (links_of(previous) != links_of(next)) draft.transition.other_links = links_of(previous);
    if (previous.timing == next.timing) return;
    // A node still holds a permit of the old length. With a longer `kill`, it would stop its resources at once.
    Timing const present = timing_in_force(&draft, next);
    draft.transition.suspect = std::min(present.suspect, next.timing.suspect);
    draft.transition.kill = std::min(present.kill, next.timing.kill);
}

void LiveSteps::settle_timing_and_links(Transition& transition) const {
    if (!both_have_base() || !transition.in_progress()) return;
    Decision const& base = *node_.replication.base();
    // Heartbeats become slower last, when neither node uses the shorter `suspect` any more.
    if (transition.wait == Duration{0}) transition.heartbeat = {};
    bool const old_permits_expired = time_in_step() > node_.membership.surroundings().timing.permit_with_drift();
    if (old_permits_expired) transition.wait = transition.suspect = transition.kill = {};
    // A rollback needs the previous links.
    bool const on_trial = base.unconfirmed.until_wall_ms != 0;
    if (transition.other_links.empty() || on_trial || time_in_step() < old_links_linger) return;
    if (any_link_works(base.config->spec)) transition.other_links.clear();
}

// Until this node has switched to the configuration, what it knows about the quorum disk describes the previous disk.
void LiveSteps::resume_vote(Transition& transition) const {
    if (both_have_base() && node_.config->hash == node_.replication.base()->config->hash) transition.vote_suspended = false;
}

void warn_of_unfinished_change(NodeView const& node, Status& status) {
    DecisionPtr const& stored = node.replication.stored();
    if (!stored || node.joined()) return;
    std::string const advice = text_of(reasons::live_change_continues_with_peer(node.peer_name()));
    if (stored->transition.vote_suspended) status.warn(Cause::other, text_of(reasons::vote_change_unfinished()), advice);
    if (stored->transition.wait != Duration{0})
        status.warn(Cause::other, text_of(reasons::timing_change_unfinished(to_ms(stored->transition.wait))), advice);
}

}  // namespace clusterd
