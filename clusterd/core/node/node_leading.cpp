// What the leader decides: the planner's word and operators' commands become one proposal at a time; and how a command reaches the leader. Called in
// every round of Node::step, by settle().
#include "clusterd/core/node/node_impl.hpp"

#include "clusterd/core/model/change.hpp"
#include "clusterd/core/model/mirrors.hpp"
#include "clusterd/core/model/names.hpp"

#include <algorithm>
#include <utility>

namespace clusterd {

namespace {
std::string in_words(Command const& c) {
    std::string const who = c.user.empty() ? std::string("an operator") : c.user;
    if (c.verb != Verb::outdate) return who + ": " + word(c.verb) + (c.target.empty() ? "" : " " + c.target) + (c.to.empty() ? "" : " to " + c.to);
    return c.on ? "the copy of " + c.target + " on " + c.to + " is old from now on: DRBD goes on without it" : "no copy of " + c.target + " counts as old any more (" + who + ")";
}
}  // namespace

// Every store that votes is listed; the first decision after a join lists a new one. Once there is a cluster, one store changes at a time, and
// only on top of what is committed: else two nodes could each win two of three stores, by different lists.
std::array<StoreId, 3> Node::Impl::voters(std::array<StoreId, 3> listed) const {
    auto const base = listed;
    auto const leaver = gives_vote_back();
    auto const leaves = [&](NodeIndex n) { return replication.base() && leaver == n && base[at(other(n))] != 0; };  // whoever stays must have a vote already
    if (start.store != 0) listed[at(self())] = leaves(self()) ? 0 : start.store;
    if (joined() && replication.follower_store() != 0) listed[at(peer())] = leaves(peer()) ? 0 : replication.follower_store();
    if (replication.base() && (listed != base || replication.base_unproven())) return listed;
    if (leaves(self()) || leaves(peer()) || (!joined() && membership.only_vote() && !(membership.disk_fresh() && membership.disk_answers(last)))) {  // then the disk's vote: the one that stays needs no other
        listed[at(Voter::quorum_disk)] = 0;
        return listed;
    }
    // Also if it fails just now: not listed with the first decision it would never be, for it isn't fresh afterwards.
    if (listed[at(Voter::quorum_disk)] == 0 && (membership.disk_fresh() || disk_counts_again())) listed[at(Voter::quorum_disk)] = membership.disk_id();
    else if (another_disk_is_there(listed[at(Voter::quorum_disk)])) listed[at(Voter::quorum_disk)] = 0;  // first none, then the new one
    return listed;
}

// It had a vote until a node left. What it holds may be old: whoever claims it has stored all that was decided since.
bool Node::Impl::disk_counts_again() const {
    DecisionId const on_it = std::max(membership.own_slot().newest, membership.peer_slot().newest);
    return (joined() || membership.forced()) && replication.base() && membership.disk_answers(last) && membership.disk_cluster() == replication.base()->cluster && on_it <= replication.base()->id;
}

// In the listed one's place, and nobody has used it yet: `clusterctl quorum replace`. Both nodes see it.
bool Node::Impl::another_disk_is_there(StoreId listed) const {
    Heartbeat const& theirs = membership.peer();
    bool const of_this_disk = theirs.newest >= id_of(replication.base());  // not of the one that it read before it had this configuration
    return joined() && membership.peer_heard(last) && of_this_disk && membership.disk_usable() && membership.disk_fresh() && membership.disk_id() != listed && theirs.disk_ok && theirs.disk_fresh;
}

Decision Node::Impl::draft(bool& changed) const {
    changed = replication.base_unproven();
    Decision d;
    if (replication.base()) {
        d = *replication.base();
    } else {
        d.cluster = membership.disk_id() != 0 ? membership.disk_cluster() : start.fresh_cluster;
        d.config = start.seed;
        changed = true;
    }
    changed = call_off_stale_change(d) || changed;
    auto const stores = voters(d.stores);
    changed = changed || stores != d.stores;
    d.stores = stores;
    if (lost_in == membership.term() && replication.first_of_term()) d.losses[at(peer())].push_back(last.wall_ms);
    return d;
}

void Node::Impl::answer(Answer const& a, Effects& out) {
    if (a.from_peer) out.push_back(effect::SendSync{a.answer});
    else operations.answered(a.answer, out);
}

void Node::Impl::decide_commands(PlanView const& view, Decision& d, bool& changed, Effects& out) {
    for (auto const& c : queue) {
        Decision tried = d;
        std::string const taken_back_to = c.verb == Verb::confirm ? d.unconfirmed.previous_xml : "";
        bool const applies = c.verb == Verb::apply;
        CommandVerdict const v = applies ? begin_change(view, c, from_peer.contains(c.id), tried) : apply_command(view, c, tried);
        if (applies && change && change->command.id == c.id) {  // answered when it is decided
            d = std::move(tried);
            changed = true;
            reasons.push_back({Severity::info, "", (c.user.empty() ? std::string("an operator") : c.user) + ": apply: offline first: " + listed(change->making_way) + because(c), EventKind::command});
            continue;
        }
        Answer a{c, from_peer.contains(c.id), {c.id, v.accepted, {}, v.message}};
        if (v.accepted && v.changed) {
            if (change && !taken_back_to.empty() && change->command.config->xml == taken_back_to) {  // what was to go offline for it comes back
                tried.making_way.clear();
                drop_change("the configuration was confirmed meanwhile", out);
            }
            d = std::move(tried);
            changed = true;
            answers.push_back(a);
            GroupSpec const* const group = c.verb == Verb::outdate ? group_of_mirror(view.spec, c.target) : find_by_name(view.spec, c.target).group;
            reasons.push_back({Severity::info, group ? group->name : "", in_words(c) + because(c), EventKind::command});
        } else if (v.accepted && changed) {
            answers.push_back(a);  // it asks for what one before it has changed: its answer is that decision, too
        } else {
            a.answer.under = id_of(replication.base());
            answer(a, out);
        }
    }
    queue.clear();
    from_peer.clear();
}

void Node::Impl::drop_answers(Effects& out) {
    for (auto const& a : answers) {
        char const* const why = "the leader changed before it was decided: it may or may not be; see 'clusterctl status'";
        if (!a.from_peer) operations.fail(a.command.id, why, out);  // the peer sees for itself that its leader is lost
    }
    answers.clear();
    reasons.clear();
}

void Node::Impl::lead(Now now, Effects& out) {
    if (DecisionId const id = replication.committed_now(); id.exists() && id == proposal) {
        for (auto const& r : reasons) out.push_back(effect::RecordEvent{r.severity, r.group, "", r.text, r.kind, r.evidence});
        for (auto a : answers) {
            a.answer.under = id;
            answer(a, out);
        }
        reasons.clear();
        answers.clear();
    }
    if (!membership.leads()) {
        drop_answers(out);
        for (auto const& c : queue) answer({c, from_peer.contains(c.id), {c.id, false, {}, "this node leads no more; try again"}}, out);
        queue.clear();
        from_peer.clear();
        drop_change("the leader changed before it was decided, and nothing was changed; try again", out);
        timelines.keep_arrivals(self());
        revert_at = forever;
        revert_for = {};
        return;
    }
    if (!replication.may_decide() || !membership.permitted(now)) return;
    drop_answers(out);  // of a proposal that went under with its term
    revert_if_unconfirmed(now, out);
    PlanView const view = plan_view(now);
    // At nearly every step nothing is to be decided: then the decision isn't even copied.
    DecisionPtr const base_now = replication.base();
    bool const to_seed = joined() && membership.surroundings().seed_disk && !membership.seeded();
    bool const nothing_asked = base_now && !replication.base_unproven() && queue.empty() && voters(base_now->stores) == base_now->stores && !to_seed;
    if (nothing_asked && way_is_awaited(view) && settled.is(view, base_now)) return;
    call_off_if_stuck(view, out);
    reasons.clear();
    bool const as_it_is = nothing_asked && base_now->making_way.empty() && !change;
    if (as_it_is && settled.is(view, base_now)) return;
    bool changed = false;
    Decision d = as_it_is ? Decision{} : draft(changed);
    changed = changed || to_seed;
    if (!as_it_is && finish_change(view, d)) changed = true;
    decide_commands(view, d, changed, out);
    // What is new in the draft nobody has acted on yet: under its id no report says "stopped", as one under the base's may, from before
    // that group was to be moved. (Seed 10011326: moved in the moment in which its owner began to start it.)
    DecisionId const base = id_of(replication.base());
    DecisionId const next{membership.term(), base.term == membership.term() ? base.index + 1 : 1};
    if (changed) d.id = next;
    Plan p = plan(view, as_it_is ? *base_now : d);
    if (!changed && !p.changed) {
        if (nothing_asked) settled.note(view, base_now);
        await_way(view);
        return;
    }
    if (!p.changed) p.next = std::move(d);
    for (auto& r : p.reasons) {
        if (r.for_obstacle) failback_holds.left_for_obstacle(r.group, now.mono);
        if (r.kind == EventKind::takeover) r.evidence = evidence(now);
        reasons.push_back(std::move(r));
    }
    bool const flaps_now = flaps(p.next, peer(), now.wall_ms) && !(replication.base() && flaps(*replication.base(), peer(), now.wall_ms));
    if (flaps_now)
        reasons.push_back({Severity::warning, "", name_of(spec(), peer()) + " was lost " + std::to_string(flaps_at) + " times within an hour: no group fails back to it until an hour is over or an operator says 'clusterctl resume " +
                                                      name_of(spec(), peer()) + "'", EventKind::node_flaps});
    p.next.id = next;
    if (!p.next.config) p.next.config = config;
    proposal = p.next.id;
    replication.propose(std::make_shared<Decision const>(std::move(p.next)));
}

// ---- commands -----------------------------------------------------------------------------------------------------------------

void Node::Impl::route_commands(Effects& out) {
    for (auto& c : operations.unsent()) {
        bool const nothing_decided = !replication.acting();
        if (membership.role() == Role::seeking || nothing_decided) {
            operations.refuse(c.id, "this node has no quorum at the moment (" + text_of(membership.last_change()) + "), so nothing can be decided; see 'clusterctl status'", out);
        } else if (membership.leads()) {
            queue.push_back(c);
            operations.sent(c.id);
        } else if (sync_up) {
            out.push_back(effect::SendSync{sync::CommandForward{c}});
            operations.sent(c.id);
        } else {
            operations.refuse(c.id, "the leader, " + name_of(spec(), peer()) + ", can't be reached at the moment; try again, or there", out);
        }
    }
}

// A report says something new of a resource. To plan costs as much as there are groups, and each of thousands of resources may be news: a reason for it is only that
// the last of a moving group has stopped, or that something has failed while a configuration waits.
void Node::Impl::reported(Report const& report, std::string const& group, std::string const& resource) {
    told.groups.insert(group);
    if (!membership.leads()) return;
    bool const moves = going.contains(group) || coming.contains(group);
    bool const by_another = before && before->config->hash != config->hash;  // it is planned: there the group may have other members
    // An obstacle that has gone may allow a failover or a failback.
    auto const asks = [&](Report const* r) { return r && r->failed_groups.contains(group); };
    bool const awaited = asks(known_reports()[0]) || asks(known_reports()[1]) || (before && before->groups.contains(group) && before->groups.at(group).away_by_failure);
    if (by_another || awaited || (moves && all_stopped(*named.at(group), report)) || (change && report.resources.at(resource).state == ResourceState::failed)) settled.forget();
}

}  // namespace clusterd
