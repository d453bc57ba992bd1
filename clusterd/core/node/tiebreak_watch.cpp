// See tiebreak_watch.hpp.
#include "clusterd/core/node/tiebreak_watch.hpp"

#include "clusterd/core/membership/reunion.hpp"
#include "clusterd/core/model/catalogue.hpp"
#include "clusterd/core/model/cause.hpp"
#include "clusterd/core/model/mirrors.hpp"
#include "clusterd/core/model/third_vote.hpp"
#include "clusterd/core/model/transition.hpp"
#include "clusterd/core/model/warm.hpp"
#include "clusterd/core/placement/copy_rules.hpp"

#include <algorithm>
#include <utility>

namespace clusterd {
namespace {

// A joined node does not need the gateway, so a short silence is not reported.
constexpr Duration gateway_missing_after = std::chrono::seconds(4);

bool fences_second(Decision const& decision, NodeIndex node) {
    int lead = 0;
    for (auto const& [name, group] : decision.groups)
        if (group.wanted_online) lead += group.owner == node ? 1 : -1;
    return lead != 0 ? lead < 0 : node == NodeIndex::b;
}

}  // namespace

void TiebreakWatch::count_shares(DecisionPtr const& decision) {
    shares_ = {};
    shares_.of = decision;
    NodeIndex const self = node_.self();
    shares_.fences_second = fences_second(*decision, self);
    Claims next_bit = 1;  // It becomes zero when the bits are used up.
    for (GroupSpec const& group : decision->config->spec.groups) {
        auto const found = decision->groups.find(group.name);
        bool const placed = found != decision->groups.end();
        if (!placed || found->second.owner != self || found->second.draining_to) ++shares_.allowed_on_peer;
        bool const movable = fails_over_on_gateway(group);
        Claims const bit = movable ? std::exchange(next_bit, next_bit << 1U) : 0;
        if (!placed) continue;
        bool const own = found->second.owner == self;
        bool const startable =
            found->second.wanted_online && (own || (!decision->paused[at(self)] && possible_now(group, *decision, self)));
        if (own && !movable) shares_.owns_fixed_group = true;
        if (movable) shares_.movable.push_back({&group, bit, own, found->second.draining_to.has_value(), startable});
        if (startable) shares_.gains_by_fencing = true;
    }
}

// The node itself decides by the first condition that it returns its vote, and the peer decides by the second.
bool TiebreakWatch::has_stopped_everything() const {
    auto const stopped = [](auto const& resource) { return resource.second.stopped; };
    return !node_.reconciler.anything_running() || std::ranges::all_of(node_.reconciler.report().resources, stopped);
}

Tiebreaker::Facts TiebreakWatch::facts(bool leaving) {
    DecisionPtr const& stored = node_.replication.stored();
    // While a quorum disk has a vote, the peer could win the disk and take over by time.
    if (!stored || !stored->config || stored->stores[at(Voter::quorum_disk)] != 0) return {};
    TiebreakerSpec::Kind const kind = tiebreaker_in_force(stored.get(), node_.spec()).kind;
    if (kind == TiebreakerSpec::Kind::none) return {};
    if (stored != shares_.of) count_shares(stored);
    Membership const& membership = node_.membership;
    bool const committed = node_.replication.confirmed() && id_of(node_.replication.acting()) == stored->id;
    bool const lists_both = stored->stores[at(node_.self())] == node_.start.store && stored->stores[at(node_.peer())] != 0;
    Tiebreaker::Facts result{.kind = kind,
                             .settled = committed && lists_both && stored->id.term == membership.term(),
                             .gives_up_vote = leaving && has_stopped_everything(),
                             .changes_config = !stored->making_way.empty(),
                             .owns_fixed_group = shares_.owns_fixed_group,
                             .groups_of_peer = shares_.allowed_on_peer};
    if (kind == TiebreakerSpec::Kind::gateway && !node_.joined()) add_gateway_facts(result);
    return result;
}

void TiebreakWatch::add_gateway_facts(Tiebreaker::Facts& facts) {
    find_contested_groups(facts);
    Membership const& membership = node_.membership;
    Timing const& timing = membership.surroundings().timing;
    auto const* const unanswered = membership.gateway().unanswered_groups(node_.now, timing);
    auto const falls_silent = [&](Movable const& group) {
        return membership.gateway().falls_silent(group.spec->name, node_.now, timing);
    };
    // The first decision leaves a contested group to the peer, so its address need not be free.
    facts.own_addresses_free =
        unanswered && std::ranges::all_of(shares_.movable, [&](Movable const& group) {
            return !group.own || unanswered->contains(group.spec->name) || contested_.contains(group.spec->name);
        });
    // A node that cannot become alone must not make its peer give way.
    bool const may_decide = !facts.changes_config && (!facts.owns_fixed_group || membership.is_current());
    bool const permitted = membership.permitted(node_.now);
    auto const is_in_the_way = [&](Movable const& group) { return group.own && !falls_silent(group); };
    bool const will_start =
        membership.role() == Role::alone || (may_decide && (permitted || std::ranges::none_of(shares_.movable, is_in_the_way)));
    for (Movable const& group : shares_.movable) {
        if (group.bit == 0) break;
        bool const keeps = permitted && group.own && !group.draining;
        if (group.startable && (keeps || (will_start && falls_silent(group)))) facts.claims |= group.bit;
    }
}

// Not every group has a bit among the claims. Then only the number of the peer's groups shows a takeover.
void TiebreakWatch::find_contested_groups(Tiebreaker::Facts& facts) {
    contested_.clear();
    Heartbeat const* const peer = node_.membership.deaf_peer(node_.now);
    if (peer == nullptr) return;
    Claims const claims = claims_of(*peer);
    bool const runs_too_many = peer->role == Role::alone && peer->fitness.groups_online > shares_.allowed_on_peer;
    auto const runs = [this](ResourceSpec const& resource) {
        return !is_clone(resource) && node_.reconciler.may_be_running(resource.name);
    };
    for (Movable const& group : shares_.movable) {
        bool const claimed = claims != 0 && group.bit != 0 ? (claims & group.bit) != 0 : runs_too_many;
        if (!group.own || !claimed) continue;
        contested_.insert(group.spec->name);
        bool const may_start = group.startable && shares_.of->id.term == node_.membership.term();
        if (may_start || std::ranges::any_of(group.spec->resources, runs)) facts.runs_contested_group = true;
    }
    facts.contested = &contested_;
}

// A node that goes second anyway waits longer only if it is of no use, because its wait delays every takeover from a dead owner.
// A skipped turn stays skipped: a node that fenced as soon as it recovered could do so during its peer's turn.
bool TiebreakWatch::weigh_ability(NetworkStates const& networks) {
    Membership const& membership = node_.membership;
    if (membership.role() != Role::seeking) return false;
    if (weighed_at_ <= node_.now.mono - membership.surroundings().timing.heartbeat) {  // It visits every resource.
        weighed_at_ = node_.now.mono;
        ability_ = serving_ability(node_, networks);
    }
    if (ability_ == ServingAbility::fit) return false;
    if (membership.may_fence_to_break_tie() && node_.now.mono >= fencing_due()) {
        bool const skips = ability_ == ServingAbility::cut_off || fencing_place() == FencingPlace::first;
        if (skips) skipped_turn_after_ = membership.out_of_contact_since();
    }
    return true;
}

event::AddressesProbed TiebreakWatch::only_movable_groups(event::AddressesProbed round) const {
    // The stored configuration may be newer than the active one, and may say that the group shares data.
    DecisionPtr const& stored = node_.replication.stored();
    Spec const& spec = stored && stored->config ? stored->config->spec : node_.spec();
    std::erase_if(round.silent_groups, [&spec](std::string const& name) {
        GroupSpec const* const group = find_group(spec, name);
        return !group || !fails_over_on_gateway(*group);
    });
    return round;
}

FencingPlace TiebreakWatch::fencing_place() const {
    bool const goes_second = shares_.fences_second;
    // The follower may have stored either of two decisions that give different orders, so the leader waits for both cases.
    DecisionPtr const& acting = node_.replication.acting();
    bool const proposed_here =
        acting && shares_.of && acting->id != shares_.of->id && leader_of(shares_.of->id.term) == node_.self();
    if (proposed_here && fences_second(*acting, node_.self()) != goes_second) return FencingPlace::unsure;
    return goes_second ? FencingPlace::second : FencingPlace::first;
}

// Even the node that goes first waits for one permit, so that a restarted worker or a short outage costs no power cut.
Instant TiebreakWatch::fencing_due() const {
    Instant const earliest = node_.membership.out_of_contact_since() + node_.membership.surroundings().timing.permit;
    return earliest + fencing_turn(node_.spec(), node_.self(), fencing_place(), !has_skipped_turn());
}

void TiebreakWatch::ask_for_fencing(Fencing::View& view) const {
    if (!node_.membership.may_fence_to_break_tie()) return;
    view.alone_since = node_.membership.seeking_since();
    view.breaks_tie = shares_.gains_by_fencing && !view.leaving;
    view.patient_until = fencing_due();
}

void TiebreakWatch::reunite_decisions(Replication& replication) const {
    if (!replication.may_replace_base()) return;
    Reunion reunion;
    reunion.stored[at(node_.self())] = replication.stored();
    reunion.stored[at(node_.peer())] = replication.follower_brought();
    reunion.reports = node_.known_reports();
    // The other node may already be stopping because of the heartbeats (Membership::loses_overlap).
    std::array<std::uint32_t, 2> online{};
    online[at(node_.self())] = node_.membership.surroundings().fitness.groups_online;
    online[at(node_.peer())] = node_.membership.peer().fitness.groups_online;
    reunion.favoured = online[0] >= online[1] ? NodeIndex::a : NodeIndex::b;
    replication.replace_base(reunite(reunion));
}

void TiebreakWatch::add_to_status(Now now, Fencing const& fencing, Status& status) const {
    Membership const& membership = node_.membership;
    status.quorum.tiebreaker = node_.spec().tiebreaker;
    status.quorum.may_fence = membership.may_fence_to_break_tie();
    status.quorum.peer_may_run = membership.holds_groups(now) || membership.on_gateway_vote();
    if (status.quorum.may_fence) warn_of_fencing(now, fencing, status);
    if (status.quorum.tiebreaker.kind == TiebreakerSpec::Kind::gateway) warn_of_gateway(now, status);
}

void TiebreakWatch::warn_of_fencing(Now now, Fencing const& fencing, Status& status) const {
    if (fencing.problem() || now.mono - node_.membership.out_of_contact_since() < node_.spec().timing.heartbeat) return;
    std::string const& peer = node_.peer_name();
    std::int64_t const seconds = std::max<std::int64_t>(0, to_ms(fencing_due() - now.mono) + 999) / 1000;
    auto const waits = has_skipped_turn() ? reasons::fencing_is_postponed : reasons::fencing_is_due;
    Reason const state = shares_.gains_by_fencing ? waits(peer, seconds) : reasons::fencing_gains_nothing(peer);
    status.warn(
        Cause::fencing, text_of(state) + ".",
        advice_from("To fence {} now, run: {}. If you are certain that {} is off, run: {}",
                    {peer, ctl_step("fence " + peer, First::choice), peer, ctl_step("fence confirm " + peer, First::peer_off)}));
}

// These are the conditions of Membership::wins_tie().
std::string TiebreakWatch::why_gateway_is_not_enough(Now now) const {
    Membership const& membership = node_.membership;
    Tiebreaker::Facts const& facts = membership.surroundings().tiebreak;
    if (facts.changes_config) return "a configuration change was interrupted";
    if (facts.owns_fixed_group && !membership.is_current())
        return "this node has restarted with a group that does not fail over on the gateway vote";
    auto const is_answered = [&](Movable const& group) {
        return group.own && !membership.gateway().falls_silent(group.spec->name, now, membership.surroundings().timing);
    };
    auto const answered = std::ranges::find_if(shares_.movable, is_answered);
    if (answered != shares_.movable.end()) return "another machine answers for an address of group " + answered->spec->name;
    return "this node is still making sure that the other node does not run its groups";
}

void TiebreakWatch::warn_of_gateway(Now now, Status& status) const {
    Membership const& membership = node_.membership;
    Timing const& timing = membership.surroundings().timing;
    Duration const patience = node_.joined() ? std::max(gateway_missing_after, timing.permit) : timing.permit - timing.kill;
    status.quorum.gateway_responds = membership.gateway().answered() > now.mono - patience;
    if (!node_.joined() && !membership.permitted(now)) {
        status.quorum.gateway_responds = membership.gateway().answers(now, timing);
        if (status.quorum.gateway_responds) status.quorum.message = why_gateway_is_not_enough(now);
    }
    if (status.quorum.gateway_responds && membership.gateway().unsteady(timing))
        status.warn(
            Cause::gateway_unsteady,
            text_of(reasons::gateway_is_unsteady(status.quorum.tiebreaker.gateway, to_ms(gateway_probe_interval(timing)))) + ".",
            "Use a router in this node's subnet, raise the router's rate limit, or use a longer permit.");
    if (!membership.on_gateway_vote() || membership.deaf_peer(now) != nullptr) return;
    std::string const& peer = node_.peer_name();
    for (GroupSpec const& group : node_.spec().groups) {
        GroupDecision const* const decided = node_.decided(group);
        if (!decided || decided->owner == node_.self() || !decided->wanted_online) continue;
        Reason const why = fails_over_on_gateway(group)
                               ? reasons::gateway_waits_for_silence(group.name, peer)
                               : reasons::gateway_cannot_take_group(group.name, peer, why_no_gateway_failover(group));
        status.warn(Cause::group_offline, text_of(why) + ".",
                    "Restore " + peer + " or the links. " + advice_to_continue_alone(peer), group.name);
    }
}

Reason refusal_while_apart(Decision const& before, Decision const& after, NodeIndex self) {
    Spec const& spec = before.config->spec;
    for (GroupSpec const& group : spec.groups) {
        auto const entry = before.groups.find(group.name);
        if (entry == before.groups.end() || entry->second.owner == self) continue;
        ResourceSpec const* const replicated = replicated_resource(group);
        bool const other_copies = replicated && copy_entries(before, replicated->name) != copy_entries(after, replicated->name);
        if (other_copies || after.groups.at(group.name) != entry->second)
            return reasons::gateway_vote_refuses_command(group.name, name_of(spec, other(self)));
    }
    return {};
}

}  // namespace clusterd
