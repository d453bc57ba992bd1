// The invariants of protocol.md, checked in true time at each change, and the probes that prove the rare cases happened.
#include "clusterd/simulation/cluster.hpp"

#include "clusterd/core/model/change.hpp"
#include "clusterd/core/model/names.hpp"

namespace clusterd::sim {

namespace {
bool met(Dependency const& d, std::function<bool(std::string const&)> const& there) {
    switch (d.kind) {
    case Dependency::Kind::name: return there(d.name);
    case Dependency::Kind::all:
        for (auto const& c : d.children)
            if (!met(c, there)) return false;
        return true;
    case Dependency::Kind::any:
        for (auto const& c : d.children)
            if (met(c, there)) return true;
        return d.children.empty();
    }
    return false;
}

bool stands(GroupSpec const& group, ResourceSpec const& r, std::function<bool(std::string const&)> const& there) {
    bool const has_optional = r.traits.floating_address && std::ranges::any_of(group.resources, [](auto const& each) { return each.traits.only_delays_address; });
    return has_optional ? can_stay(group, r, there) : met(r.depends, there);
}

GroupSpec const& group_of(Spec const& spec, std::string const& resource) {
    for (auto const& g : spec.groups)
        for (auto const& r : g.resources)
            if (r.name == resource) return g;
    throw std::logic_error("no group has " + resource);
}

bool same(Decision const& x, Decision const& y) {
    return x.id == y.id && x.groups == y.groups && x.paused == y.paused && x.stores == y.stores && x.watched_disk == y.watched_disk && x.cluster == y.cluster && x.making_way == y.making_way && x.transition == y.transition && x.origin == y.origin && x.unconfirmed == y.unconfirmed && x.config->hash == y.config->hash;
}
}  // namespace

// ---- 1: never two owners ---------------------------------------------------------------------------------------------------------

// The core is asked nothing here: it is what is judged.
bool Cluster::may_be_on_both(ResourceSpec const& r) {
    auto const it = r.attributes.find("warm");
    auto const runs = r.attributes.find("runs");
    return (it != r.attributes.end() && it->second == "yes") || (runs != r.attributes.end() && runs->second == "both");
}

void Cluster::check_two_owners(std::string const& resource) {
    if (active(NodeIndex::a, resource) && active(NodeIndex::b, resource)) {
        bool const may = may_be_on_both(*machines[0].running.at(resource).spec) && may_be_on_both(*machines[1].running.at(resource).spec);
        if (!may && !two_owners_excused(resource)) throw Violation("1", resource + " runs on both nodes");
        probe(may ? "what is warm ran on both nodes" : "a group ran on both nodes in a partition");
    }
    if (!memory.configurations.empty()) check_held_once();
}

// ---- 2: permits ------------------------------------------------------------------------------------------------------------------

void Cluster::check_permit(Machine& m, Instant end) {
    if (end <= clock(m.self) || end <= m.inherited_end || end < m.permit_end) return;  // cut short: no new one
    std::size_t const mine = at(m.self);
    Role const role = m.resume.role;
    std::string const who = name_of(m.self);
    bool const keeps_it = has_tiebreaker() && permitted(m.self);
    if (role == Role::seeking && !keeps_it) throw Violation("2", who + " gets a permit while it seeks");
    if (role == Role::seeking) probe("a node kept its permit without its peer");
    if (end - clock(m.self) > m.timing.permit) throw Violation("2", who + " gets a permit longer than P");
    Machine const& o = machines[1 - mine];
    if (has_gateway() || !o.has_resume || !permitted(o.self) || stale(o.self) || stale(m.self)) return;
    if (role == Role::alone && o.resume.role == Role::alone) throw Violation("2", "both nodes are alone with a valid permit");
    if (role != Role::joined && memory.took[1 - mine])
        throw Violation("2", who + " gets a permit after " + name_of(o.self) + " took over");
    if (role == Role::joined && memory.took[1 - mine] && o.resume.role == Role::alone)
        throw Violation("2", who + " gets a permit as joined from a node that is alone");
}

void Cluster::after_step(Machine& m) {
    std::size_t const mine = at(m.self);
    Role const role = m.resume.role;
    if (role != memory.role[mine]) {
        Role const from = memory.role[mine];
        memory.role[mine] = role;
        role_changed(m, from, role);
    }
    check_acted(m, false);
}

void Cluster::role_changed(Machine& m, Role from, Role to) {
    std::size_t const mine = at(m.self);
    if (to != Role::alone) memory.took[mine] = false;
    if (from == Role::joined && to == Role::seeking) {
        auto& kept = memory.online_when_joined_ended[mine];
        kept.clear();
        for (auto const& [name, r] : m.running)
            if (r.truth == Truth::on) kept.insert(name);
        if (DecisionPtr const d = m.node->decision())  // what a move stops isn't lost by the link (tests/traces/seeds/35)
            for (auto const& g : d->config->spec.groups)
                if (auto const it = d->groups.find(g.name); it != d->groups.end() && it->second.draining_to)
                    for (auto const& r : g.resources) kept.erase(r.name);
    }
    if (to == Role::joined) {
        probe("joined");
        if (from == Role::alone) probe("offer taken while alone");
        if (m.disk_busy) probe("joined while a disk request is under way");
    }
    if (to == Role::alone) {
        probe("alone");
        Slot const& others = disk_of(m.self).slot[1 - mine];
        if (others.state == Role::alone) probe("alone past a retired or quiet slot");
        if (others.state == Role::seeking && others.alone_term > 0) probe("alone past an older claim");
        if (conditions.winner_keeps_all)
            for (auto const& name : memory.online_when_joined_ended[mine])
                if (m.running.at(name).truth != Truth::on)
                    throw Violation("6", std::string(name_of(m.self)) + " wins, but lost " + name + " though nothing is wrong but " + conditions.only_fault);
    }
}

// ---- 3: decisions ------------------------------------------------------------------------------------------------------------------

void Cluster::learn(Machine& m, DecisionPtr const& d) { memory.known[at(m.self)] = std::max(memory.known[at(m.self)], id_of(d)); }

void Cluster::made(Machine& m, DecisionPtr const& d) {
    if (!d) return;
    check_probations(*d);
    DecisionId const known = memory.known[at(m.self)];  // what it has stored, or was told as a new leader
    auto it = memory.decisions.find(d->id);
    if (it != memory.decisions.end() && !it->second.durable && it->second.instance != m.instance && leader_of(d->id.term) == m.self) {
        memory.decisions.erase(it);  // nobody ever had it but a process that is dead
        it = memory.decisions.end();
    }
    if (it == memory.decisions.end()) {
        if (leader_of(d->id.term) != m.self) throw Violation("3", std::string(name_of(m.self)) + " makes " + to_string(d->id) + ", a term of the other's");
        // With a gateway, the peer may accept an offer and send its own decision to a node that never hears of the acceptance.
        bool const stays_apart = has_gateway() && m.resume.role == Role::alone && id_of(m.stored) < d->id;
        if (known >= d->id && !stays_apart)
            throw Violation("3", std::string(name_of(m.self)) + " makes " + to_string(d->id) + " though it knows " + to_string(known));
        // What reached its store while this term began is known here, and yet not built on (tests/traces/seeds/24). If anybody acts on both, check_acted says so.
        DecisionId const built_on = m.node->base_of(d->id).value_or(known);
        if (built_on > known) throw Violation("3", std::string(name_of(m.self)) + " builds on " + to_string(built_on) + ", which it has neither stored nor been told");
        if (built_on < known && known.term == d->id.term) throw Violation("3", std::string(name_of(m.self)) + " passes over its own " + to_string(known));
        if (built_on < known) probe("a decision was stored too late to be built on");
        memory.decisions.emplace(d->id, Memory::Known{d, built_on, m.instance, false, {}});
        // A takeover counts from when it is decided: a later leader that finds it may commit it, whoever has a permit by then, for
        // the other has started nothing of these groups since.
        auto const base = memory.decisions.find(built_on);
        // Not against `base`, which may never have counted.
        // Nor where it is older: of a leader that was paused, and doesn't know yet that it leads no more.
        if (auto const last = memory.decisions.find(memory.committed); last != memory.decisions.end() && memory.committed < d->id && !has_gateway()) check_given_to_paused(*last->second.decision, *d);
        bool const next_of_term = built_on.term == d->id.term && built_on.index + 1 == d->id.index;
        if (m.resume.role == Role::joined && next_of_term && base != memory.decisions.end()) check_moved(*base->second.decision, *d);
        if (m.resume.role == Role::alone && has_tiebreaker() && !has_gateway()) check_peer_was_fenced(m, *d);
        if (m.resume.role == Role::alone && base != memory.decisions.end() && !has_gateway()) check_takeover(m, *base->second.decision, *d);
    } else if (it->second.decision != d && !same(*it->second.decision, *d)) {
        throw Violation("3", "two decisions are named " + to_string(d->id));
    }
}

// With fence devices as the third vote, a node decides alone only after the process that it was joined with has ended.
void Cluster::check_peer_was_fenced(Machine const& m, Decision const& d) {
    if (m.resume.forced || has_one_vote(d)) return;
    Machine const& peer = machine(other(m.self));
    if (peer.guard && peer.incarnation == m.resume.joined_with)
        throw Violation("fence", std::string(name_of(m.self)) + " decides alone although its peer was not switched off");
    probe("a node decided alone after fencing");
}

bool Cluster::descends(DecisionId from, DecisionId ancestor) const {
    while (from > ancestor) {
        auto const it = memory.decisions.find(from);
        if (it == memory.decisions.end()) return false;
        from = it->second.base;
    }
    return from == ancestor;
}

// `starts`: the node puts something online, so that it takes the decision for committed. One that a process merely found in its
// store may be shown without that.
void Cluster::check_acted(Machine& m, bool starts) {
    std::size_t const mine = at(m.self);
    DecisionPtr const d = m.node->decision();
    DecisionId const id = id_of(d);
    if (!d || id == memory.acted[mine] || (id == memory.found[mine] && !starts)) return;
    Role const role = m.resume.role;
    Term const term = role == Role::joined ? m.resume.joined_term : role == Role::alone ? m.resume.alone_term : 0;
    if (term == 0 || id.term != term) return;  // shown, but nothing is started under it
    std::string const who = name_of(m.self);
    if (id < memory.acted[mine]) throw Violation("3", who + " acts on " + to_string(id) + " after " + to_string(memory.acted[mine]));
    memory.acted[mine] = id;
    auto const made_it = memory.decisions.find(id);
    auto const held = made_it != memory.decisions.end() ? made_it->second.held : std::array<bool, 2>{};
    int stored = (held[0] || id_of(machines[0].stored) >= id) + (held[1] || id_of(machines[1].stored) >= id);
    StoreId const votes = d->stores[2];  // the node may have gone over to another disk since
    auto const former = former_disks.find(votes);
    if (QuorumDisk const* on = votes == disk.id ? &disk : former != former_disks.end() ? &former->second : nullptr) stored += on->slot[0].newest >= id || on->slot[1].newest >= id;
    int const enough = has_one_vote(*d) ? 1 : 2;
    if (enough == 1) probe(d->watched_disk != 0 ? "the last node had the only vote" : "a node left and gave its vote back");
    if (role == Role::alone && has_gateway()) probe("a node decided alone on the gateway vote");
    if (stored < enough && !m.resume.forced && !(role == Role::alone && has_tiebreaker())) throw Violation("3", who + " acts on " + to_string(id) + ", which is stored at only " + std::to_string(stored) + " of three");
    DecisionId const last = memory.committed;
    bool const loss_accepted = (m.resume.forced && id > last) || has_gateway();  // by an operator, or by the choice of that vote
    if (id != last && !loss_accepted && !descends(std::max(id, last), std::min(id, last)))
        throw Violation("3", who + " acts on " + to_string(id) + ", which does not follow from the committed " + to_string(last));
    if (id <= last) return;
    memory.committed = id;
    if (auto const before = memory.decisions.find(last); before != memory.decisions.end() && made_it != memory.decisions.end() && !has_gateway())
        count_failovers(*before->second.decision, *made_it->second.decision);
    if (made_it != memory.decisions.end()) {
        Decision const& committed = *made_it->second.decision;
        for (auto const& g : spec().groups)
            for (auto const& r : g.resources)
                if (Found const found = find_by_name(committed.config->spec, r.name); !found.resource || found.group->name != g.name) memory.dropped.insert(r.name);
        if (!committed.making_way.empty()) probe("something made way for another configuration");
        if (committed.config->hash != setup.config->hash) probe("another configuration was committed");
        if (!former_disks.empty() && committed.stores[2] == disk.id) probe("another quorum disk has the vote");
    }
    probe(role == Role::alone ? "decision committed alone" : "decision committed joined");
}

std::string Cluster::describe_decision(DecisionId id) const {
    auto const& known = memory.decisions.at(id);
    std::string s = "decision " + to_string(id) + " on top of " + to_string(known.base) + ":";
    for (auto const& [name, g] : known.decision->groups)
        s += " " + name + " at " + name_of(g.owner) + (g.draining_to ? " draining" : "") + (g.wanted_online ? "" : " offline");
    return s;
}

void Cluster::check_takeover(Machine& m, Decision const& before, Decision const& d) {
    std::size_t const mine = at(m.self);
    bool takes = false;
    for (auto const& [name, group] : d.groups) {
        auto const old = before.groups.find(name);
        if (old == before.groups.end() || old->second.owner == m.self || group.owner != m.self) continue;
        takes = takes || old->second.draining_to != m.self;  // else a move is completed: the other reported it offline
    }
    if (!takes) return;
    // What it decides by a clock that stood still nobody commits, if the other has claimed the disk since: check_acted sees to that.
    if (stale(m.self)) return probe("a machine that had just woken decided a takeover");
    // A right that an older incarnation left with its guard is none, once nothing runs under it.
    Machine const& y_machine = machines[1 - mine];
    bool used = y_machine.permit_incarnation == y_machine.incarnation;
    for (auto const& [name, r] : y_machine.running) used = used || r.truth != Truth::off;
    used = used && !stale(other(m.self));
    if (used && permitted(other(m.self)) && logging) note(describe_decision(d.id));
    if (used && permitted(other(m.self)))
        throw Violation("2", std::string(name_of(m.self)) + " takes over while " + name_of(other(m.self)) + " has a permit");
    memory.took[mine] = true;
    Slot const& y = disk_of(m.self).slot[1 - mine];
    probe(y.stopped_term > 0 && y.stopped_term >= y.alone_term ? "takeover by stop mark" : "takeover by time");
    if (y.state == Role::alone) probe("takeover past a slot that says alone");
}

// ---- resources ---------------------------------------------------------------------------------------------------------------------

void Cluster::check_start(Machine& m, Running const& r) {
    std::string const what = std::string(name_of(m.self)) + " starts " + r.spec->name;
    if (clock(m.self) >= m.permit_end) throw Violation("4", what + " without a permit");
    if (clock(m.self) >= m.permit_end - m.timing.kill) throw Violation("4", what + " when its permit is about to end");
    DecisionPtr const d = m.node->decision();
    if (!d) throw Violation("3", what + " without a decision");
    check_acted(m, true);
    if (d->id != memory.acted[at(m.self)]) throw Violation("3", what + " under " + to_string(d->id) + ", which is not of its term");
    GroupSpec const& group = group_of(m.config->spec, r.spec->name);
    auto const way = what_makes_way(*m.config, d.get());
    if (way.contains(r.spec->name)) throw Violation("config", what + ", which makes way for another configuration by " + to_string(d->id));
    auto const it = d->groups.find(group.name);
    if (auto const runs = r.spec->attributes.find("runs"); runs != r.spec->attributes.end() && runs->second == "both") return;  // wherever its group is
    // Named in advance it begins on the other's word; that nothing is left there, check_two_owners sees to.
    bool const named = it != d->groups.end() && it->second.draining_to == m.self && it->second.owner != m.self;
    if (it == d->groups.end() || (it->second.owner != m.self && !named)) throw Violation("1", what + ", which is not its by " + to_string(d->id));
    if (it->second.draining_to && !named) throw Violation("1", what + " while its group drains");
    if (named) probe("begun before it was decided whose it is");
    if (it->second.pinned_to == other(m.self)) throw Violation("pin", what + " on the data of another version");
    if (it->second.maintenance_until != 0 && !it->second.holds.contains(r.spec->name)) throw Violation("maintenance", what + " while its group is in maintenance");
    if (!it->second.wanted_online || it->second.held_offline.contains(r.spec->name)) throw Violation("word", what + " against an operator's word");
    // While the guard takes everything away, the worker can't know yet what is still there; the guard lets nothing start meanwhile.
    auto const taken_for_online = [&](std::string const& n) { return m.running.at(n).truth == Truth::on || m.running.at(n).died_unseen || it->second.holds.contains(n); };
    auto const there = [&](std::string const& n) { return taken_for_online(n) || (named && may_be_on_both(*r.spec) && !may_be_on_both(*m.running.at(n).spec)); };
    if (!m.emergency && !stands(group_of(m.config->spec, r.spec->name), *r.spec, there))
        throw Violation("order", what + " before what it depends on is online");
}

void Cluster::check_stop(Machine& m, Running const& r) {
    if (DecisionPtr const d = r.spec->traits.replicated ? m.node->decision() : nullptr)
        for (auto const& [name, group] : d->groups)
            if (group.holds.contains(r.spec->name)) return;
    GroupSpec const& whole = group_of(m.config->spec, r.spec->name);
    for (auto const& dependent : whole.resources) {
        auto const& x = m.running.at(dependent.name);
        if (may_be_on_both(dependent) && !may_be_on_both(*r.spec)) continue;
        bool const needs = stands(whole, dependent, [&](std::string const& n) { return m.running.at(n).truth != Truth::off; }) &&
                           !stands(whole, dependent, [&](std::string const& n) { return n != r.spec->name && m.running.at(n).truth != Truth::off; });
        if (needs && x.truth == Truth::on)
            throw Violation("order", std::string(name_of(m.self)) + " stops " + r.spec->name + " under " + dependent.name);
    }
}

// ---- operators -----------------------------------------------------------------------------------------------------------------------

void Cluster::command_update(Machine& m, effect::CommandUpdate const& u) {
    auto const it = memory.commands.find(u.id);
    if (it == memory.commands.end()) return;
    if (logging) note(std::string(name_of(m.self)) + " answers " + u.id + ": outcome " + std::to_string(static_cast<int>(u.outcome)) + " " + u.message);
    it->second.outcome = u.outcome;
    if (u.outcome != Outcome::running) it->second.ended = now;
    if (u.outcome == Outcome::done) probe("command done");
}

// ---- probes -------------------------------------------------------------------------------------------------------------------------

}  // namespace clusterd::sim
