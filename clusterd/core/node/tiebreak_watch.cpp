// See tiebreak_watch.hpp.
#include "clusterd/core/node/tiebreak_watch.hpp"

#include "clusterd/core/membership/reunion.hpp"
#include "clusterd/core/model/catalogue.hpp"
#include "clusterd/core/model/cause.hpp"
#include "clusterd/core/model/mirrors.hpp"
#include "clusterd/core/model/third_vote.hpp"
#include "clusterd/core/model/transition.hpp"
#include "clusterd/core/placement/copy_rules.hpp"

#include <algorithm>

namespace clusterd {
namespace {

// A joined node pings the gateway about once a second.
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
    for (GroupSpec const& group : decision->config->spec.groups) {
        auto const found = decision->groups.find(group.name);
        bool const placed = found != decision->groups.end();
        if (!placed || found->second.owner != self || found->second.draining_to) ++shares_.allowed_on_peer;
        if (!placed) continue;
        bool const own = found->second.owner == self;
        if (own && !fails_over_on_gateway(group)) shares_.owns_fixed_group = true;
        if (own && fails_over_on_gateway(group)) shares_.own_movable.insert(group.name);
        if (!found->second.wanted_online) continue;
        if (own || (!decision->paused[at(self)] && possible_now(group, *decision, self))) shares_.gains_by_fencing = true;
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
    auto const* const unanswered = membership.gateway().unanswered_groups(node_.now, membership.surroundings().timing);
    return {.kind = kind,
            .settled = committed && lists_both && stored->id.term == membership.term(),
            .gives_up_vote = leaving && has_stopped_everything(),
            .changes_config = !stored->making_way.empty(),
            .owns_fixed_group = shares_.owns_fixed_group,
            .own_addresses_free = unanswered && std::ranges::includes(*unanswered, shares_.own_movable),
            .groups_of_peer = shares_.allowed_on_peer};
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

// Even the node that goes first waits for one permit, so that a restarted worker or a short outage costs no power cut.
Instant TiebreakWatch::fencing_due() const {
    bool const goes_second = shares_.fences_second;
    Instant const due = node_.membership.out_of_contact_since() + node_.membership.surroundings().timing.permit;
    // The follower may have stored either of two decisions that give different orders, so the leader waits for both cases.
    DecisionPtr const& acting = node_.replication.acting();
    bool const proposed_here =
        acting && shares_.of && acting->id != shares_.of->id && leader_of(shares_.of->id.term) == node_.self();
    if (proposed_here && fences_second(*acting, node_.self()) != goes_second)
        return due + fencing_head_start(node_.spec(), node_.self()) + fencing_head_start(node_.spec(), node_.peer());
    return goes_second ? due + fencing_head_start(node_.spec(), node_.self()) : due;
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
    Reason const state = shares_.gains_by_fencing ? reasons::fencing_is_due(peer, seconds) : reasons::fencing_gains_nothing(peer);
    status.warn(Cause::fencing, text_of(state) + ".",
                "To fence " + peer + " now, run: clusterctl fence " + peer + ". If you are certain that " + peer +
                    " is off, run: clusterctl fence confirm " + peer);
}

void TiebreakWatch::warn_of_gateway(Now now, Status& status) const {
    Membership const& membership = node_.membership;
    Duration const patience = std::max(gateway_missing_after, node_.spec().timing.permit);
    status.quorum.gateway_responds = membership.gateway().answered() > now.mono - patience;
    if (!membership.on_gateway_vote()) return;
    std::string const& peer = node_.peer_name();
    for (GroupSpec const& group : node_.spec().groups) {
        GroupDecision const* const decided = node_.decided(group);
        if (!decided || decided->owner == node_.self() || !decided->wanted_online) continue;
        Reason const why = fails_over_on_gateway(group)
                               ? reasons::gateway_waits_for_silence(group.name, peer)
                               : reasons::gateway_cannot_take_group(group.name, peer, why_no_gateway_failover(group));
        status.warn(Cause::group_offline, text_of(why) + ".",
                    "Restore " + peer + " or the links. Only if you have made sure that " + peer +
                        " is powered off, run: clusterctl quorum force",
                    group.name);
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
