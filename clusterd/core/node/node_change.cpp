// A new configuration while the cluster runs (clusterctl apply): the leader's part. How each node goes over to it: node_adoption.cpp.
//
// Two decisions. The first leaves the configuration as it is and lists what the new one drops or replaces (Decision::making_way): whoever
// runs something of that takes it offline, by the driver that started it. Once both nodes' reports under that very decision say that it
// is stopped, or the other node is gone and its permits are over, the second names the new configuration.
// The leader keeps the configuration in between in memory only. If it is lost, its follower calls the change off and all that made way
// comes back: an operator who was told nothing has changed nothing. So does the leader itself where something can't be stopped.
#include "clusterd/core/node/node_impl.hpp"

#include "clusterd/core/model/change.hpp"
#include "clusterd/core/model/names.hpp"
#include "clusterd/core/model/protection.hpp"

#include <algorithm>
#include <utility>

namespace clusterd {

namespace {

// What a group's decision says of resources that it has no more. What an operator took offline, by itself or with its group, stays so in another
// group, too; one that has no decision yet finds it here when it is placed (planner.cpp).
void forget_dropped(Spec const& before, Spec const& spec, Decision& d) {
    ResourcesByName const places = resources_by_name(other_groups(before, spec).is);
    std::set<std::string> to_come;  // held for a group that is to be placed yet
    for (auto const& g : before.groups) {
        auto const from = d.groups.find(g.name);
        if (from == d.groups.end()) continue;
        for (auto const& r : g.resources) {
            auto const place = places.find(r.name);
            bool const moves = place != places.end() && place->second.group->name != g.name;
            if (!moves || (from->second.wanted_online && !from->second.held_offline.contains(r.name))) continue;
            auto const to = d.groups.find(place->second.group->name);
            if (to == d.groups.end()) to_come.insert(r.name), from->second.held_offline.insert(r.name);
            else to->second.held_offline.insert(r.name);
        }
    }
    GroupsByName const groups = groups_by_name(spec);
    for (auto& [name, group] : d.groups) {
        auto const known = groups.find(name);
        if (known == groups.end()) continue;  // the planner drops it
        GroupSpec const* const g = known->second;
        auto const has = [g](std::string const& r) { return std::any_of(g->resources.begin(), g->resources.end(), [&](ResourceSpec const& s) { return s.name == r; }); };
        std::erase_if(group.held_offline, [&](std::string const& r) { return !has(r) && !to_come.contains(r); });
        std::erase_if(group.fail_orders, [&](auto const& e) { return !has(e.first); });
        std::erase_if(group.reset_orders, [&](auto const& e) { return !has(e.first); });
    }
}

void decide(Command const& c, std::int64_t wall_ms, Decision& d) {
    d.unconfirmed = {};
    if (c.confirm_ms > 0) d.unconfirmed = {wall_ms + c.confirm_ms, c.confirm_ms, d.config->xml};
    d.origin = {d.origin.revision + 1, wall_ms, c.user, c.reason};
    forget_dropped(d.config->spec, c.config->spec, d);
    d.config = c.config;
    d.making_way.clear();
}

// One of these has failed on a node, and isn't cleaned up there.
bool any_may_be_stuck(PlanView const& view, std::set<std::string> const& resources) {
    auto const stuck = [&](auto const& e) { return e.second.state == ResourceState::failed && !e.second.stopped && resources.contains(e.first); };
    return std::any_of(view.reports.begin(), view.reports.end(), [&](Report const* r) { return r && std::any_of(r->resources.begin(), r->resources.end(), stuck); });
}

}  // namespace

CommandVerdict Node::Impl::begin_change(PlanView const& view, Command const& c, bool is_from_peer, Decision& d) {
    auto const refuse = [](std::string why) { return CommandVerdict{false, false, std::move(why)}; };
    if (!c.config) return refuse(name_of(view.spec, self()) + ", which leads, can't read this configuration: is its clusterd of another version?");
    if (change) return refuse("another change of the configuration is under way" + (change->command.user.empty() ? "" : ", by " + change->command.user) + "; try again when it is done");
    if (c.base != Hash{} && d.config->hash != c.base) return refuse("the configuration was changed by someone else meanwhile: look at the difference again");
    if (c.id.starts_with(revert_id) && d.unconfirmed.until_wall_ms == 0) return refuse("the configuration was confirmed meanwhile");
    if (c.config->hash == d.config->hash) {
        bool const on_trial = d.unconfirmed.until_wall_ms != 0 && c.confirm_ms == 0;
        if (on_trial) d.unconfirmed = {};  // to apply it without a trial is the word that was waited for
        return {true, on_trial, on_trial ? "" : "this configuration counts already"};
    }
    ConfigChange const difference = compare(d.config->spec, c.config->spec);  // of the draft: another may have been decided in it just now
    if (!difference.fixed.empty()) return refuse("it can't be changed while the cluster runs: " + listed(difference.fixed));
    if (c.confirm_ms > 0 && d.config->xml.size() > longest_unconfirmed_xml)
        return refuse("the configuration that counts is too long to be kept for --confirm (more than " + std::to_string(longest_unconfirmed_xml) + " bytes): apply it without");
    auto const way = difference.makes_way();
    if (difference.other_quorum && !joined()) return refuse("another quorum disk needs both nodes, and " + name_of(view.spec, peer()) + " isn't there");
    if (difference.other_quorum && c.confirm_ms > 0) return refuse("another quorum disk can't be tried with --confirm: the one before would have no vote any more");
    if (difference.other_quorum && !way.empty()) return refuse("change the quorum disk by itself; this change takes " + listed(way) + " offline as well");
    if (std::string const stays = what_stays(view, d, way); !stays.empty()) return refuse("it takes " + stays);
    if (way.empty()) {
        decide(c, view.now.wall_ms, d);
        return {true, true, {}};
    }
    d.making_way = way;
    change = Change{c, is_from_peer, way};
    return {true, true, {}};
}

// Of what is to go offline, what won't: "NAME offline, and ...". Nobody is to wait for that, and nothing else to stop for it in vain.
std::string Node::Impl::what_stays(PlanView const& view, Decision const& d, std::set<std::string> const& way) const {
    bool const any_maintained = std::any_of(d.groups.begin(), d.groups.end(), [](auto const& g) { return g.second.maintenance_until != 0; });
    if (way.empty() || (view.joined && !any_maintained && !any_may_be_stuck(view, way))) return {};  // nearly always, and without looking up thousands
    auto const places = resources_by_name(d.config->spec, way);
    for (auto const& name : way) {
        GroupSpec const& group = *places.at(name).group;
        auto const decided = d.groups.find(group.name);
        if (decided != d.groups.end() && decided->second.maintenance_until != 0)
            return name + " offline, and group " + group.name + " is in maintenance: end that first, with 'clusterctl maintenance off " + group.name + "'";
        if (lost_peer_may_run(view, d, group))
            return name + " offline, and " + name_of(view.spec, peer()) + ", which had it, isn't known to be off: wait until it is, or, if you know it, say so with 'clusterctl fence confirm " +
                   name_of(view.spec, peer()) + "'";
        for (Report const* r : view.reports) {
            if (!r) continue;
            auto const stopped = [r](std::string const& n) { auto const it = r->resources.find(n); return it == r->resources.end() || it->second.stopped; };
            auto const it = r->resources.find(name);
            if (it == r->resources.end() || it->second.state != ResourceState::failed || stopped(name)) continue;
            // What failed is cleaned up at once, after what rests on it: where it still stands there as failed, it was killed in vain.
            std::set<std::string> above = with_dependents(group, name);
            above.erase(name);
            if (std::all_of(above.begin(), above.end(), stopped))
                return name + " offline, which can't be stopped on " + name_of(view.spec, r->node) + " (" + it->second.message + "): end what is left of it by hand, or restart that machine";
        }
    }
    return {};
}

// Of a group that doesn't end by itself with its node's permit. Whether that node is ever switched off depends on whether it is worth it (fencing.cpp).
bool Node::Impl::lost_peer_may_run(PlanView const& view, Decision const& d, GroupSpec const& group) const {
    auto const decided = d.groups.find(group.name);
    bool const had_it = decided != d.groups.end() && (decided->second.owner == peer() || released.contains(group.name));
    return !view.joined && !view.peer_stopped && had_it && waits_for_fence(group);
}

// What another leader, or this one's predecessor, had begun.
bool Node::Impl::call_off_stale_change(Decision& d) const {
    // Found, not committed, and it would take this node from the disk that it lives by.
    if (!joined() && replication.base_unproven() && d.config && (d.config->spec.quorum_disk != spec().quorum_disk || d.config->spec.witness != spec().witness)) {
        d.config = config;
        return true;
    }
    if (change || d.making_way.empty()) return false;
    d.making_way.clear();
    return true;
}

// Thousands may make way, each in steps of its own. While one of them is still there, and none has failed, the others needn't be looked at. The one in the middle:
// whether they stop by their names or against them, half have by then.
void Node::Impl::await_way(PlanView const& view) {
    if (!change) return;
    change->awaited.clear();
    if (any_may_be_stuck(view, change->making_way)) return;
    std::vector<std::string const*> there;
    for (Report const* r : view.reports) {
        if (!r) continue;
        for (auto const& [name, said] : r->resources)
            if (!said.stopped && change->making_way.contains(name)) there.push_back(&name);
    }
    if (!there.empty()) change->awaited = *there[there.size() / 2];
}

bool Node::Impl::way_is_awaited(PlanView const& view) const {
    auto const still_there = [this](Report const* r) { return r && r->resources.contains(change->awaited) && !r->resources.at(change->awaited).stopped; };
    return change && std::any_of(view.reports.begin(), view.reports.end(), still_there);
}

bool Node::Impl::way_is_free(PlanView const& view, Decision const& base) const {
    for (auto n : {NodeIndex::a, NodeIndex::b}) {
        if (!view.member(n)) {
            auto const may_run = [&](std::string const& name) {
                Found const f = find_by_name(view.spec, name);
                return f.group && lost_peer_may_run(view, base, *f.group);
            };
            if (!view.may_take_over || std::any_of(base.making_way.begin(), base.making_way.end(), may_run)) return false;
            continue;
        }
        Report const* r = view.reports[at(n)];
        if (!r || r->under != base.id) return false;
        for (auto const& name : base.making_way) {
            auto const it = r->resources.find(name);
            if (it == r->resources.end() || !it->second.stopped) return false;
        }
    }
    return true;
}

// `d` is a copy of the decision that all act on, as it was committed.
bool Node::Impl::finish_change(PlanView const& view, Decision& d) {
    DecisionPtr const& base = replication.base();
    if (!change || !base || base->making_way != change->making_way || !way_is_free(view, *base)) return false;
    decide(change->command, view.now.wall_ms, d);
    answers.push_back({change->command, change->from_peer, {change->command.id, true, {}, {}}});
    reasons.push_back({Severity::info, "", (change->command.user.empty() ? std::string("an operator") : change->command.user) + ": apply: a new configuration" + because(change->command), EventKind::command});
    change.reset();
    return true;
}

// On the leader: what nobody confirmed in time is taken back, by a command like any other. The wall clock says until when, so that a new
// leader knows it, too; a clock that is set back doesn't make it longer than it was to be.
void Node::Impl::revert_if_unconfirmed(Now now, Effects& out) {
    DecisionPtr const& base = replication.base();
    if (!base || base->unconfirmed.until_wall_ms == 0) {
        revert_at = forever;
        revert_for = {};
        return;
    }
    if (revert_for != base->config->hash) {
        Unconfirmed const& u = base->unconfirmed;
        revert_for = base->config->hash;
        revert_told = false;
        revert_at = now.mono + std::chrono::milliseconds(std::clamp<std::int64_t>(u.until_wall_ms - now.wall_ms, 0, u.for_ms));
    }
    if (now.mono < revert_at) return;
    revert_at = now.mono + revert_pace;  // until it is decided: something may be in its way, a maintenance for one
    out.push_back(effect::RevertConfiguration{base->unconfirmed.previous_xml, base->config->hash});
    if (!std::exchange(revert_told, true))
        out.push_back(effect::RecordEvent{Severity::warning, "", "", "the configuration of revision " + std::to_string(base->origin.revision) + " was not confirmed in time: the one before comes back",
                                          EventKind::config_reverted});
}

void Node::Impl::call_off_if_stuck(PlanView const& view, Effects& out) {
    DecisionPtr const& base = replication.base();
    if (!change || !base) return;
    // The decision that began it went under with its term, and this node leads in the next one, too: the other one came back. (Trace 09; seed 1040563.)
    if (base->making_way != change->making_way) return drop_change("the nodes lost or found each other before it was decided, and nothing was changed; try again", out);
    std::string const stays = what_stays(view, *base, change->making_way);
    if (stays.empty()) return;
    out.push_back(effect::RecordEvent{Severity::warning, "", "", "the new configuration is called off: it takes " + stays, EventKind::config_called_off});
    drop_change("called off, and nothing was changed: it takes " + stays + "; then apply it again", out);
}

void Node::Impl::drop_change(std::string const& why, Effects& out) {
    if (!change) return;
    answer({change->command, change->from_peer, {change->command.id, false, {}, why}}, out);
    change.reset();
}

}  // namespace clusterd
