// What is asked once the faults have stopped: everything wanted comes online in time, and lasts.
#include "tests/sim/liveness.hpp"

#include "clusterd/core/model/change.hpp"
#include "clusterd/core/model/last_node.hpp"
#include "clusterd/core/model/mirrors.hpp"
#include "clusterd/core/model/names.hpp"
#include "clusterd/core/model/protection.hpp"

#include <algorithm>
#include <utility>

namespace clusterd::sim {

namespace {

StoreId listed(Cluster const& c, std::size_t which) {
    auto const found = c.memory.decisions.find(c.memory.committed);
    return found == c.memory.decisions.end() ? 0 : found->second.decision->stores[which];
}

}  // namespace

bool store_counts(Cluster const& c, NodeIndex n) { return listed(c, at(n)) == c.machine(n).store; }
bool disk_counts(Cluster const& c) { return listed(c, 2) == c.disk.id; }

namespace {

// The other one left, and gave its vote back; and it hasn't been given one again, as far as is known there: that may be stored and not committed yet.
bool needs_no_other(Cluster const& c, NodeIndex n) {
    DecisionPtr const& stored = c.machine(n).stored;
    return store_counts(c, n) && listed(c, at(other(n))) == 0 && listed(c, 2) == 0 && (!stored || (stored->stores[at(other(n))] == 0 && stored->stores[2] == 0));
}

bool stopped_by_revert(Cluster const& c, Decision const& d, GroupSpec const& g) {
    if (d.unconfirmed.until_wall_ms == 0) return false;
    auto const way = compare(d.config->spec, c.memory.by_xml.at(d.unconfirmed.previous_xml)->spec).makes_way();
    return std::any_of(g.resources.begin(), g.resources.end(), [&](ResourceSpec const& r) { return way.contains(r.name); });
}

// Why not everything wanted is online; empty = it is.
std::string missing(Cluster& c, Scenario const& s) {
    DecisionPtr newest;
    for (auto const& m : c.machines)
        if (m.node && c.permitted(m.self) && id_of(m.node->decision()) >= id_of(newest)) newest = m.node->decision();
    if (!newest) return "no node has a permit and a decision";
    bool const mute = s.rest.mute >= 0;  // then the other node has to run what it can
    NodeIndex const well = s.rest.mute == 0 ? NodeIndex::b : NodeIndex::a;
    if (mute && newest->paused[clusterd::at(well)]) return {};
    bool const maintained = std::any_of(newest->groups.begin(), newest->groups.end(), [](auto const& g) { return g.second.maintenance_until != 0; });
    bool const lost_may_run = std::any_of(newest->groups.begin(), newest->groups.end(), [&](auto const& decided) {  // and nobody can take it over, so nobody switches that node off
        GroupSpec const* const g = find_group(newest->config->spec, decided.first);
        NodeIndex const owner = decided.second.owner;
        return g && waits_for_fence(*g) && stopped_by_revert(c, *newest, *g) && !c.permitted(owner) && (!possible_now(*g, *newest, other(owner)) || newest->paused[clusterd::at(other(owner))] || !decided.second.wanted_online);
    });
    bool const in_its_way = maintained || mute || s.rest.sticks >= 0 || lost_may_run;  // it is not taken back before that has ended
    if (newest->unconfirmed.until_wall_ms != 0 && !in_its_way) return "a configuration waits to be confirmed or taken back";
    auto const runs_on = [&](NodeIndex n, GroupSpec const& g, GroupDecision const& d) {
        auto const& there = c.machine(n).running;
        return std::all_of(g.resources.begin(), g.resources.end(), [&](ResourceSpec const& r) { return d.held_offline.contains(r.name) || (there.contains(r.name) && there.at(r.name).truth == Truth::on); });
    };
    for (auto const& g : newest->config->spec.groups)
        if (auto const d = newest->groups.find(g.name); mute && d != newest->groups.end() && !possible_now(g, *newest, well) && runs_on(other(well), g, d->second)) return {};  // it stays for that
    if (!newest->making_way.empty()) return "something makes way for a configuration";
    for (auto const& g : newest->config->spec.groups) {
        auto const it = newest->groups.find(g.name);
        if (mute && (it == newest->groups.end() || !possible_now(g, *newest, well))) continue;
        if (it == newest->groups.end()) return "group " + g.name + " has no owner";
        GroupDecision const& d = it->second;
        if (!d.wanted_online) continue;
        if (d.maintenance_until != 0) {
            c.probe("a group is in maintenance at the end");
            continue;
        }
        if (mute && (runs_on(NodeIndex::a, g, d) || runs_on(NodeIndex::b, g, d))) continue;  // it has moved, though that isn't stored
        Machine const& m = c.machine(d.owner);
        if (!m.node || !c.permitted(d.owner)) {
            if (newest->paused[clusterd::at(other(d.owner))]) continue;  // a paused node takes nothing over
            if (old_copy(g, *newest, other(d.owner))) {
                c.probe("a group stays offline, because what is left of its data is old");
                continue;
            }
            return "group " + g.name + " belongs to " + name_of(d.owner) + ", which has no permit";
        }
        if (old_copy(g, *newest, d.owner) && (!c.permitted(other(d.owner)) || newest->paused[clusterd::at(other(d.owner))])) {  // a configuration gave it the disk where it was (trace 32)
            c.probe("a group stays offline, because what is left of its data is old");
            continue;
        }
        if (d.draining_to && !c.permitted(*d.draining_to) && waits_for_fence(g) && newest->paused[clusterd::at(d.owner)]) continue;  // nor does it switch off who may have begun (trace 29)
        if (s.resource_trouble) continue;  // what failed too often stays failed
        bool const sticks = s.rest.sticks == static_cast<int>(clusterd::at(d.owner));
        if (sticks && (newest->paused[clusterd::at(other(d.owner))] || old_copy(g, *newest, other(d.owner)))) continue;  // nobody could take it
        bool const blocked_there = s.rest.blocked == static_cast<int>(clusterd::at(d.owner));
        if (blocked_there && (newest->paused[clusterd::at(other(d.owner))] || !possible_now(g, *newest, other(d.owner)))) continue;
        std::set<std::string> held;  // with what needs it, also what a later configuration brought
        for (auto const& name : d.held_offline)
            if (find_by_name(newest->config->spec, name).group == &g) held.merge(with_dependents(g, name));
        for (auto const& name : d.on_probation)  // The group does not move for it.
            if (find_by_name(newest->config->spec, name).group == &g && !c.obstacle(d.owner, name).empty()) held.merge(with_dependents(g, name));
        auto const is_on = [](Machine const& there, std::string const& name) { return there.running.contains(name) && there.running.at(name).truth == Truth::on; };
        for (auto const& r : g.resources) {
            if (!held.contains(r.name) && !is_on(m, r.name)) return r.name + " is not online on " + name_of(d.owner);
            if (!held.contains(r.name) && !c.obstacle(d.owner, r.name).empty()) return r.name + " stays blocked on " + name_of(d.owner);
            if (s.rest.sticks < 0 && !d.draining_to && c.permitted(other(d.owner)) && is_on(c.machine(other(d.owner)), r.name)) return r.name + " is still online on " + name_of(other(d.owner));
        }
    }
    return {};
}

bool serviceable(Cluster const& c, Scenario const& s) {
    bool const linked = s.rest.link[0] && s.rest.link[1] && s.rest.up[0] && s.rest.up[1];
    if (s.rest.sticks >= 0 && !disk_counts(c)) return false;  // a permit is given up only where the disk can decide
    bool const sound = c.disk_usable(NodeIndex::a) && c.disk_usable(NodeIndex::b);
    bool const all_well = linked && s.rest.disk[0] && s.rest.disk[1] && sound;
    // One that never stored any is blank to its node; and who has stored that it gives its vote back can't know whether that was committed. (Seed 40007397.)
    auto const counts = [&](NodeIndex n) { return store_counts(c, n) && c.machine(n).stored && c.machine(n).stored->stores[at(n)] == c.machine(n).store; };
    auto const knows_it = [&](NodeIndex n) { return !c.machine(n).stored || c.machine(n).stored->stores[2] == c.disk.id; };  // not who was cut off amid its replacement
    if (NodeIndex const well = s.rest.mute == 0 ? NodeIndex::b : NodeIndex::a; s.rest.mute >= 0) return sound && disk_counts(c) && counts(well) && knows_it(well);
    if (s.rest.only_heartbeats && !needs_no_other(c, NodeIndex::a) && !needs_no_other(c, NodeIndex::b)) return sound && disk_counts(c) && counts(NodeIndex::a) && counts(NodeIndex::b);
    if (all_well) return true;
    for (auto n : {NodeIndex::a, NodeIndex::b}) {
        Machine const& m = c.machine(n);
        if (!m.stored || !takes_vote_of(*m.stored, other(n)) || linked) continue;
        bool const reaches_disk = s.rest.disk[clusterd::at(n)] && c.disk_usable(n) && std::max(m.stored->watched_disk, m.stored->stores[2]) == c.disk.id;
        if (!s.rest.up[clusterd::at(n)] || !(reaches_disk || (m.stored->watched_disk != 0 && m.has_resume && m.resume.had_quorum != 0))) return false;
    }
    for (auto n : {NodeIndex::a, NodeIndex::b})
        if (needs_no_other(c, n)) return linked || s.rest.up[clusterd::at(n)];
    if (!c.spec().quorum_disk) return linked;
    // A torn slot, or one that lost a write, can be all that is left of the disk: then it takes the link.
    bool reached = linked;
    for (auto n : {NodeIndex::a, NodeIndex::b}) reached = reached || (s.rest.up[clusterd::at(n)] && s.rest.disk[clusterd::at(n)] && c.disk_usable(n) && knows_it(n));
    if (!reached || (s.rest.sticks >= 0 && !sound)) return false;
    // With less it takes a cluster that knows itself, and stores that count.
    return disk_counts(c) && counts(NodeIndex::a) && counts(NodeIndex::b);
}

// A write that began just before a store's stall ended takes as long as all of the stall (trace 37).
Ns longest_stall(Scenario const& s) {
    Ns longest = 0;
    for (Fault const& f : s.faults)
        if (f.kind == Kind::store_stalls) longest = std::max(longest, f.lasts);
    return longest;
}

// What the faults left behind: a worker that is about to be started again, and what was begun when the store or the disk was slow.
void let_settle(Cluster& c, Scenario const& s) {
    Ns const until = c.now + 2 * c.memory.slowest.permit.count() + 2000 * ms;
    std::array<std::uint64_t, 2> writing{}, asking{};
    for (auto const& m : c.machines) {
        writing[clusterd::at(m.self)] = m.persisting ? m.persists.front().ticket : 0;
        asking[clusterd::at(m.self)] = m.disk_request_id;
    }
    auto const still_stores = [&](Machine const& m) { return m.persisting && m.persists.front().ticket == writing[clusterd::at(m.self)]; };
    auto const unsettled = [&](Machine const& m) {
        auto const n = clusterd::at(m.self);
        return (s.rest.up[n] && !m.node) || still_stores(m) || (m.disk_busy && m.disk_request_id == asking[n]);
    };
    Ns const stalls_until = c.now + longest_stall(s);
    while (c.now < until && (unsettled(c.machines[0]) || unsettled(c.machines[1]))) c.run_until(c.now + 20 * ms);
    while (c.now < stalls_until && (still_stores(c.machines[0]) || still_stores(c.machines[1]))) c.run_until(c.now + 20 * ms);
}

// An operator made something fail, which then waits for its next try: 5 s, and twice as long each time.
bool made_to_fail(Cluster const& c) {
    return std::any_of(c.memory.commands.begin(), c.memory.commands.end(), [](auto const& x) { return x.second.command.verb == Verb::fail; });
}

// A configuration on trial is taken back once its time is over. A new leader whose wall clock was set back may wait for all of it anew.
Ns trial_lasts(Cluster const& c) {
    std::int64_t longest = -1;
    for (auto const& m : c.machines)
        if (m.node && m.node->decision() && m.node->decision()->unconfirmed.until_wall_ms != 0) longest = std::max(longest, m.node->decision()->unconfirmed.for_ms);
    return longest < 0 ? 0 : (longest + 5000) * ms;
}

// Where no report comes, a group waits for one on the other node as long as that one's start may take.
Ns waited_blindly(Cluster const& c) {
    Ns sum = 0;
    if (auto const last = c.memory.decisions.find(c.memory.committed); last != c.memory.decisions.end()) {
        Spec const& spec = last->second.decision->config->spec;
        for (auto const& g : spec.groups)
            if (GroupSpec const* const first = find_group(spec, g.after))
                for (auto const& r : first->resources) sum += r.online_timeout.count();
    }
    return sum;
}

// How many starts may have to follow one another: three in a group; where groups wait for each other, all there are (trace 36).
Ns starts_in_a_row(Spec const& spec) {
    bool ordered = false;
    Ns all = 0;
    for (auto const& g : spec.groups) {
        ordered = ordered || !g.after.empty() || g.priority != spec.groups.front().priority;
        all += static_cast<Ns>(g.resources.size());
    }
    return ordered ? std::max<Ns>(all, 3) : 3;
}

}  // namespace

void check_liveness(Cluster& c, Scenario const& s) {
    let_settle(c, s);  // first: a write that is under way may still be lost
    if (!serviceable(c, s)) return c.probe("liveness not asked: too little is left");
    Timing const t = c.memory.slowest;
    Ns const cycle = 2 * c.conditions.disk[0].io.high, fsync = c.conditions.fsync.high;
    // A start or stop that hung in the safety phase is waited for until its own time-out.
    // What can't be stopped takes its own time-outs (3 s to stop, 10 s to kill), and 20 s for the rest to move away.
    Ns const hung = s.resource_trouble || s.rest.sticks >= 0 || made_to_fail(c) ? 75'000 * ms : 0;
    // A device that failed is asked again 10 s later; what it switched off comes back, and may take its groups home.
    Ns const fenced = c.spec().fences.empty() ? 0 : 30'000 * ms;
    Ns const hindered = s.rest.mute >= 0 ? 5000 * ms + 3 * std::max<Ns>(5000 * ms, t.permit.count()) : s.rest.only_heartbeats ? 12'000 * ms + waited_blindly(c) : 0;  // store_patience twice; talk_patience, and some short sessions
    Ns const starts = starts_in_a_row(c.spec()) * c.conditions.start.high + 3 * c.conditions.stop.high;
    // An obstacle is polled, ridden out, and may show only on the node that a group has just been moved to.
    Ns const waited = s.ordinary_days ? 3 * (4000 * ms + starts) : 0;
    Ns const bound = waited + t.permit_with_drift().count() * 101 / 100 + 2 * t.suspect.count() + 4 * cycle + 6 * fsync + starts + 4 * t.heartbeat.count() + 400 * ms + hung + fenced + hindered + trial_lasts(c);
    Ns from = c.now;
    std::string why = "not looked at";
    std::uint64_t came_back = c.memory.came_back;
    for (Ns step = 20 * ms; c.now < from + bound; c.run_until(c.now + step)) {
        if (std::exchange(came_back, c.memory.came_back) != c.memory.came_back) from = c.now;
        if (why = missing(c, s); why.empty() && c.now > from + bound / 2) break;
    }
    // The last node may have begun to give the votes back just as it lost both the peer and the disk.
    if (!why.empty() && !serviceable(c, s)) return c.probe("liveness not asked: too little is left");
    if (!why.empty()) {
        for (auto n : {NodeIndex::a, NodeIndex::b}) c.note(c.describe(n));
        c.note(c.describe_disk());
        for (auto const& m : c.machines)
            c.note(std::string(name_of(m.self)) + (m.stored ? " has stored " + to_string(m.stored->id) : " has stored nothing") +
                   (store_counts(c, m.self) ? "" : ", its store isn't listed") + "; the disk for it: " + (c.bad_front(m.self) ? c.bad_front(m.self) : "well"));
        for (auto const& m : c.machines)
            if (m.node) c.note(std::string(name_of(m.self)) + " says of the disk: " + std::to_string(static_cast<int>(m.node->status(c.now_at(m.self)).quorum.state)) + " " + m.node->status(c.now_at(m.self)).quorum.message + "; lists " + (m.stored ? std::to_string(m.stored->stores[0]) + " " + std::to_string(m.stored->stores[1]) + " " + std::to_string(m.stored->stores[2]) : "none") + " of " + std::to_string(c.machine(NodeIndex::a).store) + " " + std::to_string(c.machine(NodeIndex::b).store) + " " + std::to_string(c.disk.id));
        for (auto const& m : c.machines)
            if (m.node)
                for (auto const& warning : m.node->status(c.now_at(m.self)).warnings) c.note(std::string(name_of(m.self)) + " warns: " + warning);
        for (auto const& m : c.machines)
            if (m.node)
                for (auto const& g : m.node->status(c.now_at(m.self)).groups)
                    for (auto const& r : g.resources)
                        if (r.report.state != ResourceState::online) c.note(std::string(name_of(m.self)) + " says of " + r.name + ": " + to_string(r.report.state) + " " + r.report.message);
        throw Violation("5", "with " + std::string(s.rest.name) + ": after " + std::to_string(bound / ms) + " ms " + why);
    }
    c.probe("liveness reached");
    if (s.rest.mute >= 0) c.probe(c.machines[static_cast<std::size_t>(s.rest.mute)].resume.role == Role::joined ? "who can store nothing stayed" : "who can store nothing gave way");
    Ns const stays = 5 * t.permit.count();
    for (Ns const until = c.now + stays; c.now < until; c.run_until(c.now + t.suspect.count()))
        if (why = missing(c, s); !why.empty() && !s.resource_trouble && !s.commands && s.rest.up[0] && s.rest.up[1]) {
            // A failback or an unfinished move may still be under way; it has its own time.
            c.run_until(c.now + bound);
            if (why = missing(c, s); !why.empty()) throw Violation("5", "with " + std::string(s.rest.name) + ": it does not last: " + why);
        }
}

}  // namespace clusterd::sim
