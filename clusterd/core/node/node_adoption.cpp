// A decision that this node acts on from now on: what it means for what runs here, for the configuration that counts here, and for the time
// lines of what it moves. Called in every round of Node::step, by settle().
#include "clusterd/core/node/node_impl.hpp"

#include "clusterd/core/model/catalogue.hpp"
#include "clusterd/core/model/change.hpp"
#include "clusterd/core/model/names.hpp"
#include "clusterd/core/model/warm.hpp"

#include <algorithm>
#include <string_view>
#include <utility>

namespace clusterd {

// A decision is newly acted on: what was moved by it gets its timeline, and its configuration counts as soon as it may.
void Node::Impl::adopt(Now now, Effects& out) {
    drop_permit_of_seed_timing(out);
    DecisionPtr const acting = replication.acting();
    if (acting != before) {
        if (before && acting && before->transition.in_progress() && !acting->transition.in_progress())
            out.push_back(record_of(Severity::info, EventKind::note, reasons::live_change_finished()));
        if (membership.leads() && acting) begin_timelines(now, before.get(), *acting);
        stop_what_was_taken_over(before.get(), acting.get(), out);
        for (GroupSpec const* arriving : handover.follow(before.get(), acting.get())) ask_ahead(*arriving, out);  // while the peer takes it offline
        if (before && acting) reconciler.follow(*before, *acting);
        before = acting;
        making_way = what_makes_way(*config, acting.get());
    }
    // What a leader finds it acts on only with its next decision. That the other node took over meanwhile it may know at once: were it to learn it with that
    // decision, a worker that dies in between would leave a successor that takes all of it for its own. (Seed 17047547.)
    if (DecisionPtr const& found = replication.base(); replication.base_unproven() && found != found_before) {
        found_before = found;
        stop_what_was_taken_over(acting.get(), found.get(), out);
    }
    if (view.may_start()) emergency.note_right_to_start();
    go_over(now, out);
    if (emergency.in_progress() || !acting || acting->config->hash != config->hash || entitled_by == acting) return;
    entitled = entitlement(*acting);
    entitled_by = acting;
}

// A node without a decision takes its permits by the timing in its own file. That file may name a longer permit than the peer waits for.
void Node::Impl::drop_permit_of_seed_timing(Effects& out) {
    DecisionPtr const& stored = replication.stored();
    if (!stored || !std::exchange(uses_seed_timing, false) || leader_of(stored->id.term) == self()) return;
    bool const seed_is_unknown = start.stored != nullptr;  // The previous worker stored the decision.
    if (seed_is_unknown || start.seed->spec.timing.permit > stored->config->spec.timing.permit) membership.limit_permit_to_last_grant(out);
}

// FNV-1a of the configuration and the groups that are here or on their way here.
Entitled Node::Impl::entitlement(Decision const& d) const {
    std::uint64_t h = 0xcbf29ce484222325;
    auto const add = [&h](auto const& bytes) {
        for (auto const byte : bytes) h = (h ^ static_cast<std::uint8_t>(byte)) * 0x100000001b3;
    };
    add(config->hash);
    for (auto const& [name, g] : d.groups)
        if (g.owner == self() || g.draining_to == self()) add(name), add(std::string_view("/"));
    return {d.id.term, h};
}

// A worker may die between storing a decision by which the other node took over from here and acting on it. By that alone its successor can't tell
// what is here, and of a resource that the configuration no longer names it would never hear. (Seed 1013539.)
void Node::Impl::stop_what_a_dead_worker_left(Effects& out) {
    DecisionPtr const& stored = replication.stored();
    if (!start.resume || !stored || entitled.term == 0 || stored->id.term <= entitled.term || leader_of(stored->id.term) == self()) return;
    if (entitlement(*stored).what == entitled.what) return;
    emergency.order(reasons::peer_took_over(view.peer_name()), out);
    out.push_back(record_of(Severity::critical, EventKind::taken_over_while_running, reasons::taken_over_during_worker_restart(view.peer_name())));
}

// The other node takes over only when this one's permits are certainly over, and then nothing runs here any more. Where something does, this
// node's clock stood still meanwhile (a virtual machine that was paused), and what it believed of its permit was never so: it ends at once.
void Node::Impl::stop_what_was_taken_over(Decision const* was, Decision const* is, Effects& out) {
    if (!was || !is || emergency.in_progress() || !reconciler.anything_may_be_here()) return;
    for (auto const& [name, d] : is->groups) {
        auto const old = was->groups.find(name);
        // One on its way there, too: it was still here; and one on its way here: it may have begun.
        bool const taken = old != was->groups.end() && d.owner == peer() && (old->second.owner == self() || (old->second.draining_to == self() && !d.draining_to));
        if (!taken || is->id.term <= was->id.term) continue;
        GroupSpec const* const g = find_group(spec(), name);
        bool const here = g && std::any_of(g->resources.begin(), g->resources.end(), [&](ResourceSpec const& r) { return !is_warm(r) && reconciler.may_be_running(r.name); });
        if (!here) continue;
        if (!emergency.in_progress()) emergency.order(reasons::peer_took_over(view.peer_name()), out);
        // A timer, a socket or a oneshot unit is still found online after the guard has ended its work. That is no overlap.
        if (emergency.still_holds() && !waits_for_fence(*g)) continue;
        auto const why = spec().tiebreaker.kind == TiebreakerSpec::Kind::gateway ? reasons::taken_over_on_gateway_vote : reasons::taken_over_during_pause;
        out.push_back(record_of(Severity::critical, EventKind::taken_over_while_running, why(view.peer_name(), name), {.group = name}));
        return;
    }
}

void Node::Impl::begin_timelines(Now now, Decision const* old, Decision const& decision) {
    for (auto const& [name, d] : decision.groups) {
        GroupDecision const* was = nullptr;
        if (old) {
            auto const it = old->groups.find(name);
            if (it != old->groups.end()) was = &it->second;
        }
        if (!was) continue;
        if (d.draining_to && was->draining_to != d.draining_to) {
            timelines.begin(now, name, d.owner, *d.draining_to, d.cause, now.mono, {});
        } else if (d.owner != was->owner && d.owner == self() && membership.role() == Role::alone) {  // also out of a drain
            Instant const heard = membership.r_last(), seeking = std::max(membership.seeking_since(), heard);
            Instant const alone = std::max(membership.alone_since(), seeking);
            auto const g = named.find(name);
            timelines.begin(now, name, was->owner, d.owner, d.cause, heard,
                            takeover_phases({heard, seeking, alone, membership.takeover_at(), fencing.off_since(), g != named.end() && waits_for_fence(*g->second), now.mono}));
        }
    }
}

void Node::Impl::look_at_timelines(Now now, Effects& out) {
    DecisionPtr const& acting = replication.acting();
    auto const reports_now = view.known_reports();
    Incarnation const heard = reports_now[at(peer())] ? reports_now[at(peer())]->incarnation : 0;
    timelines.record_abandoned(out);
    if (acting && timelines.watches_any()) {
        bool const all = told.all || told.under != acting || told.peer != heard;
        if (all || !told.groups.empty()) timelines.observe(now, spec(), *acting, reports_now, all ? nullptr : &told.groups, out);
    }
    told = {acting, heard, false, {}};
}

// To the configuration of the decision acted on. A node that was away while it was decided may still be ending, or finding out about,
// what it drops: that is done first, under the configuration that knows it.
void Node::Impl::go_over(Now now, Effects& out) {
    DecisionPtr const& acting = replication.acting();
    if (!acting || !acting->config || acting->config->hash == config->hash || emergency.in_progress() || !reconciler.quiet(making_way)) return;
    if (!copies.quiet(making_way)) return;
    bool const other_networks = acting->config->spec.networks != spec().networks;
    bool const other_quorum = acting->config->spec.quorum_disk != spec().quorum_disk || acting->config->spec.witness != spec().witness;
    // The worker opens the disk again for another permit, because the disk's timeouts depend on the permit.
    bool const other_permit = acting->config->spec.timing.permit != spec().timing.permit;
    config = acting->config;
    named = groups_by_name(spec());
    reconciler.configure(shared_spec(), now);
    copies.configure(shared_spec(), now);
    told.all = true;
    if (other_networks) networks.reset(spec().networks.size());
    membership.set_has_disk(spec().quorum_disk.has_value());
    if (other_quorum || other_permit) membership.disk_elsewhere(now);
    making_way = acting->making_way;
    out.push_back(record_of(Severity::info, EventKind::config_counts, reasons::config_is_active(acting->id.term, acting->id.index)));
}

}  // namespace clusterd
