// A disk that DRBD mirrors, as a resource of type `mirror` has it: how much of what was written each node's copy holds, and what DRBD's handler and the
// driver ask the cluster for. What must hold: no copy is used that lacks what was written to the other.
#include "clusterd/simulation/cluster.hpp"

namespace clusterd::sim {

namespace {
std::string const& drbd_of(Running const& r) { return r.spec->attributes.at("drbd"); }

MirrorFacts facts_for_keeper(Machine const& m, std::string const& drbd) {
    auto const& marks = m.node->decision()->old_copies;
    auto const mark = marks.find(drbd);
    bool const is_marked = mark != marks.end() && mark->second.node == m.self;
    return {.is_committed = m.node->may_start(), .is_owner = true, .peers_mark = mark == marks.end() || is_marked ? "" : mark->second.mark, .is_marked = is_marked};
}
}  // namespace

bool Cluster::mirrored(Mirror const& mirror) const {
    auto const there = [&](NodeIndex n) { return machine(n).powered && !machine(n).paused && open(n); };
    return now >= mirror.cut_until && there(NodeIndex::a) && there(NodeIndex::b);
}

void Cluster::promote(Machine& m, Running const& r) {
    if (stale(m.self)) return;  // it was paused in the middle of a start: DRBD asks the cluster before it goes on alone, and that says no
    Mirror& mirror = mirrors[drbd_of(r)];
    if (mirror.copy[at(m.self)] < mirror.copy[at(other(m.self))])
        throw Violation("mirror", std::string(name_of(m.self)) + " uses a copy of " + r.spec->name + " that lacks what was written on " + name_of(other(m.self)));
    mirror.alone = false;
    mirror.asked.clear();
    mirror.course = {};
    use_mirror(m.self, r.spec->name, ++mirror.serial);
}

// Every now and then, as long as it is online here: something is written, or nothing can be.
void Cluster::use_mirror(NodeIndex n, std::string const& name, std::uint64_t serial) {
    Machine& m = machine(n);
    auto const found = m.running.find(name);
    if (found == m.running.end() || found->second.truth != Truth::on || !found->second.spec->attributes.contains("drbd")) return;
    std::string const& drbd = drbd_of(found->second);
    Mirror& mirror = mirrors[drbd];
    if (mirror.serial != serial) return;
    Random& r = mirror.random;
    after(r.between(20, 300) * ms, [this, n, name, serial] { use_mirror(n, name, serial); });
    if (found->second.frozen) return;
    if (!conditions.comes_back && r.chance(0.003)) mirror.cut_until = now + r.between(10, 30'000) * ms;  // DRBD's own link
    auto &mine = mirror.copy[at(n)], &theirs = mirror.copy[at(other(n))];
    auto const ask = [&](bool on, std::string to) {
        Command c{drbd + "-mark" + std::to_string(++mirror.asks), Verb::outdate, drbd, std::move(to)};
        c.on = on;
        if (on) mirror.asked = c.id;
        after(r.between(0, 400) * ms, [this, n, c] { command(n, c); });
    };
    if (serial % 3 == 0) {  // DRBD's handler cannot run, so the keeper's rules decide alone.
        bool const is_connected = mirrored(mirror);
        mirror.alone = mirror.alone && !is_connected;
        if (mirror.alone) ++mine;
        if (is_connected && (theirs >= mine || r.chance(0.2))) theirs = ++mine;
        if (!m.node || !m.node->decision() || m.paused) return;
        MirrorSight const sight{.is_primary = true, .is_suspended = !is_connected && !mirror.alone, .has_disk = true, .has_current_disk = true,
                                .is_connected = is_connected, .is_mirrored = is_connected && theirs == mine};
        MirrorSteps const chosen = mirror.course.next(Instant{} + std::chrono::nanoseconds(now), sight, facts_for_keeper(m, drbd));
        if (chosen.act == MirrorAct::resume) mirror.alone = true, probe("a keeper resumed a mirror's writes");
        if (chosen.marks_peer) ask(true, spec().nodes[at(other(n))].name);
        if (!chosen.withdrawn_mark.empty()) ask(false, chosen.withdrawn_mark);
        return;
    }
    if (!mirrored(mirror)) {
        if (mirror.alone) {
            ++mine;
            return;
        }
        auto const answer = memory.commands.find(mirror.asked);
        bool const refused = answer != memory.commands.end() && answer->second.ended != never && answer->second.outcome != Outcome::done;
        mirror.alone = answer != memory.commands.end() && answer->second.outcome == Outcome::done;
        if (mirror.alone) probe("a mirror went on alone");
        if (mirror.asked.empty() || refused || now >= mirror.ask_again) mirror.ask_again = now + 5000 * ms, ask(true, spec().nodes[at(other(n))].name);
        return;
    }
    mirror.alone = false;  // what was allowed is over with the separation that it was for
    mirror.asked.clear();
    if (theirs < mine && !r.chance(0.2)) return;  // it is being brought up to date
    theirs = ++mine;
    if (!m.node || !m.node->decision()) return;
    auto const& old = m.node->decision()->old_copies;
    if (auto const mark = old.find(drbd); mark != old.end() && mark->second.node != n) ask(false, mark->second.mark);
}

}  // namespace clusterd::sim
