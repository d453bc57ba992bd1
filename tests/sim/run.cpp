// Carries a scenario out: the safety phase, in which anything of its list may happen, and the liveness phase, in which nothing new
// happens and everything wanted must come online in time. Also shrinks a failing one.
#include "tests/sim/liveness.hpp"
#include "tests/sim/ordinary_days.hpp"
#include "tests/sim/unit_faults.hpp"

#include <algorithm>
#include <functional>
#include <utility>

namespace clusterd::sim {

namespace {

char const* kind_name(Kind k) {
    static char const* const names[] = {"link cut", "link cut one way", "one link cut", "heartbeats lost", "disk fails", "disk hangs", "disk slow",
                                        "store slow", "worker killed", "worker frozen", "everything frozen", "service killed", "power cut", "leave",
                                        "state store lost", "a resource dies", "a resource can't be killed", "unhealthy", "network down", "clock rate", "dies between effects",
                                        "command", "heartbeats reordered", "disk loses a write", "disk tears a slot", "wall clock set", "health agents lie",
                                        "starts hang", "stops hang", "a resource dies unseen", "upgrade", "another configuration", "the machine is paused", "another quorum disk", "quorum lost, and forced",
                                        "own disk full", "own disk stalls", "only heartbeats pass", "a precondition is missing", "an address is removed", "a unit has a fault",
                                        "cable to the gateway cut", "all cables cut", "links and network split", "gateway down"};
    return names[static_cast<int>(k)];
}

class Player {
public:
    Player(Cluster& cluster, Scenario const& scenario) : c_(cluster), s_(scenario) {}

    void schedule() {
        Random r(s_.seed * 2 + 2);
        c_.at(r.between(0, 2000) * ms, [this] { c_.power_on(NodeIndex::a); });
        c_.at(r.between(0, 2000) * ms, [this] { c_.power_on(NodeIndex::b); });
        for (auto const& f : s_.faults) c_.at(f.at, [this, &f] { each(f, &Player::begin); });
    }

    // Everything but `rest` is well from now on. Returns what that is.
    Rest heal() {
        Rest rest = s_.rest;
        if (c_.machine(NodeIndex::a).kept_off) rest = {{false, true}, {true, true}, {true, true}, "A kept off"};
        if (c_.machine(NodeIndex::b).kept_off) rest = {{true, false}, {true, true}, {true, true}, "B kept off"};
        c_.note("-- the faults stop; what stays: " + std::string(rest.name));
        over_ = true;
        Conditions calm = s_.conditions;
        calm.loss = calm.twice = calm.late = calm.fsync_error = calm.start_fails = calm.stop_fails = calm.unkillable = calm.dies_in_effects = calm.fence_fails = 0;
        calm.overtaken = calm.start_hangs = calm.stop_hangs = 0;
        calm.wall = c_.conditions.wall;
        Timing const& t = c_.spec().timing;
        calm.scheduling.high = std::min<Ns>(calm.scheduling.high, t.heartbeat.count() / 10);
        for (auto& d : calm.disk) d.error = 0, d.io = {ms, std::min<Ns>(d.io.high, t.permit.count() / 60)}, d.failing = d.hanging = false;
        calm.fsync = {ms, std::min<Ns>(calm.fsync.high, t.permit.count() / 30)};
        calm.blocked = c_.conditions.blocked;
        calm.only_fault = c_.conditions.only_fault;
        (s_.seed % 2 == 0 ? calm.only_heartbeats : calm.only_small) = rest.only_heartbeats;
        if (rest.mute >= 0) calm.store[static_cast<std::size_t>(rest.mute)].failing = true;
        calm.comes_back = true;  // whoever was told to leave, and couldn't as long as something was left, leaves now
        for (NodeIndex n : {NodeIndex::a, NodeIndex::b}) c_.disk_hangs(n, false);
        c_.conditions = calm;
        for (NodeIndex n : {NodeIndex::a, NodeIndex::b}) {
            c_.wake_machine(n);
            c_.thaw(n);
            c_.go_to_new_disk(n);
            c_.network(n, true);
            for (auto const& name : calm.blocked[at(n)]) c_.block(n, name, false);
            if (!rest.up[at(n)]) {
                c_.power_cut(n);
            } else {
                c_.power_on(n);
                c_.start_service(n);
            }
            c_.cut(n, !rest.link[at(n)]);
            c_.conditions.disk[at(n)].failing = !rest.disk[at(n)];
            for (auto& [name, r] : c_.machine(n).running)
                if (r.truth == Truth::dying) r.dies_at = c_.now;
        }
        if (rest.sticks >= 0) stick(rest.sticks == 0 ? NodeIndex::a : NodeIndex::b);
        if (rest.blocked >= 0)
            for (auto const& g : c_.spec().groups) c_.block(rest.blocked == 0 ? NodeIndex::a : NodeIndex::b, lastingly_blocked(s_, g), true);
        return rest;
    }

    // Its groups must come online on the other node all the same.
    void stick(NodeIndex n) {
        for (auto const& g : c_.spec().groups) {
            std::string const& name = g.resources[s_.seed % g.resources.size()].name;
            if (c_.machine(n).running.at(name).truth != Truth::on) continue;
            c_.resource_sticks(n, name, never);
            c_.probe("something can't be stopped for ever");
        }
    }

private:
    static std::size_t at(NodeIndex n) { return clusterd::at(n); }
    using Act = void (Player::*)(Fault const&, NodeIndex);

    void each(Fault const& f, Act act) {
        if (over_) return;
        if (c_.logging && f.kind != Kind::command) c_.note("-- " + describe(f));
        if (s_.mode == Mode::disk_only || s_.mode == Mode::link_only) guard_against_loss(f);
        if (f.which == 2) {
            (this->*act)(f, NodeIndex::a);
            (this->*act)(f, NodeIndex::b);
        } else {
            (this->*act)(f, f.which == 0 ? NodeIndex::a : NodeIndex::b);
        }
    }

    // Invariant 6 is promised from a settled state on. While a copy catches up, its group may be about to fail back.
    void guard_against_loss(Fault const& f) {
        auto const decided = c_.memory.decisions.find(c_.memory.committed);
        bool const settled = c_.memory.role[0] == Role::joined && c_.memory.role[1] == Role::joined && decided != c_.memory.decisions.end() &&
                             decided->second.decision->old_copies.empty();
        c_.conditions.only_fault = kind_name(f.kind);
        c_.conditions.nothing_may_stop = s_.mode == Mode::disk_only && settled;
        c_.conditions.winner_keeps_all = s_.mode == Mode::link_only && settled;
    }

    void later(Fault const& f, std::function<void()> undo) {
        c_.after(f.lasts, [this, undo = std::move(undo)] {
            if (!over_) undo();
        });
    }

    void begin(Fault const& f, NodeIndex n) {
        Machine& m = c_.machine(n);
        auto& disk = c_.conditions.disk[at(n)];
        if (m.paused && f.kind != Kind::power_cut && f.kind != Kind::cut_both && f.kind != Kind::cut_one_way) return;
        switch (f.kind) {
        case Kind::pause_machine:
            c_.pause_machine(n);
            later(f, [this, n] { c_.wake_machine(n); });
            break;
        case Kind::cut_both:
        case Kind::cut_one_way:
        case Kind::cut_one_link: cut_links(f, n); break;
        case Kind::cable_cut:
        case Kind::isolated:
        case Kind::partition:
        case Kind::gateway_down: break_network(f, n); break;
        case Kind::loss:
            c_.conditions.loss = static_cast<double>(f.detail % 90) / 100;
            later(f, [this] { c_.conditions.loss = s_.conditions.loss; });
            break;
        case Kind::disk_fails:
            c_.disk_fails(n, true);
            later(f, [this, n] { c_.disk_fails(n, false); });
            break;
        case Kind::disk_hangs:
            c_.disk_hangs(n, true);
            later(f, [this, n] { c_.disk_hangs(n, false); });
            break;
        case Kind::disk_slow:
            disk.io = {ms, static_cast<Ns>(f.detail % static_cast<std::uint64_t>(2 * c_.spec().timing.permit.count()))};
            later(f, [this, n] { c_.conditions.disk[at(n)].io = s_.conditions.disk[at(n)].io; });
            break;
        case Kind::store_slow:
            c_.conditions.fsync = {ms, static_cast<Ns>(f.detail % static_cast<std::uint64_t>(2 * c_.spec().timing.permit.count()))};
            later(f, [this] { c_.conditions.fsync = s_.conditions.fsync; });
            break;
        case Kind::store_fails:
            c_.conditions.store[at(n)].failing = true;
            later(f, [this, n] { c_.conditions.store[at(n)].failing = false; });
            break;
        case Kind::store_stalls:
            c_.conditions.store[at(n)].stalls = f.lasts;
            later(f, [this, n] { c_.conditions.store[at(n)].stalls = 0; });
            break;
        case Kind::only_heartbeats:
            (f.number % 2 == 0 ? c_.conditions.only_heartbeats : c_.conditions.only_small) = true;
            later(f, [this] { c_.conditions.only_heartbeats = c_.conditions.only_small = false; });
            break;
        case Kind::clock_rate: c_.change_rate(n, 1.0 + (static_cast<double>(f.detail % 1000) / 1000 - 0.5) * 0.0098); break;
        case Kind::network_down:
            c_.network(n, false);
            later(f, [this, n] { c_.network(n, true); });
            break;
        case Kind::die_in_effects:
            c_.conditions.dies_in_effects = 0.001 * static_cast<double>(f.detail % 20);
            later(f, [this] { c_.conditions.dies_in_effects = 0; });
            break;
        case Kind::apply:
        case Kind::command: {
            Command command = f.command;
            if (f.which == 2 && n == NodeIndex::b) break;  // one operator, one node
            c_.command(n, command);
            break;
        }
        case Kind::reordered:
            c_.conditions.overtaken = static_cast<double>(10 + f.detail % 80) / 100;
            later(f, [this] { c_.conditions.overtaken = 0; });
            break;
        case Kind::new_disk:  // each node goes over to it in its own time, and may be alone, frozen or off by then; and perhaps back, and over again
            if (n == NodeIndex::a && c_.memory.role[0] == Role::joined && c_.memory.role[1] == Role::joined && counts(n) && counts(other(n))) c_.new_disk();  // else it is refused
            c_.after(n == NodeIndex::a ? f.lasts : static_cast<Ns>(f.detail % static_cast<std::uint64_t>(20 * f.lasts)), [this, n] { c_.go_to_new_disk(n); });
            if (f.detail >> 32 & 1) {
                Ns const back = static_cast<Ns>((f.detail >> 33) % static_cast<std::uint64_t>(30 * f.lasts + 200 * ms));
                c_.after(back, [this, n] { go_back_to_former_disk(n); });
                c_.after(back + 40 * f.lasts + 5000 * ms, [this, n] { c_.go_to_new_disk(n); });
            }
            break;
        case Kind::unit_fault: later(f, strike_unit(c_, f, n)); break;
        case Kind::force: lose_quorum(f, n); break;
        case Kind::lost_write: disk.loses_next = true; break;
        case Kind::torn_write: disk.tears_next = true; break;
        case Kind::wall_clock: step_wall_clock(f, n); break;
        default: processes(f, n, m); break;
        }
    }

    void resources(Fault const& f, NodeIndex n) {
        auto const& g = c_.spec().groups[f.detail % c_.spec().groups.size()];
        std::string const& name = g.resources[(f.detail >> 8) % g.resources.size()].name;
        switch (f.kind) {
        case Kind::unhealthy:
            c_.conditions.healthy[at(n)] = false;
            later(f, [this, n] { c_.conditions.healthy[at(n)] = true; });
            break;
        case Kind::resource_dies: c_.resource_dies(n, name); break;
        case Kind::resource_sticks: c_.resource_sticks(n, name, c_.now + 10'000 * ms + 20 * f.lasts); break;
        case Kind::agents_lie:
            c_.conditions.agents[at(n)] = static_cast<Agents>(1 + f.detail % 3);
            later(f, [this, n] { c_.conditions.agents[at(n)] = Agents::truthful; });
            break;
        case Kind::starts_hang:
            c_.conditions.start_hangs = 0.5;
            later(f, [this] { c_.conditions.start_hangs = s_.conditions.start_hangs; });
            break;
        case Kind::stops_hang:
            c_.conditions.stop_hangs = 0.5;
            later(f, [this] { c_.conditions.stop_hangs = s_.conditions.stop_hangs; });
            break;
        case Kind::blocked:
            c_.block(n, name, true);
            later(f, [this, n, name] { c_.block(n, name, false); });
            break;
        case Kind::address_removed:
            for (auto const& r : g.resources)
                if (r.repairable) c_.resource_dies(n, r.name);
            break;
        case Kind::resource_dies_unseen: c_.resource_dies_unseen(n, name); break;
        default: break;
        }
    }

    // A frozen worker does it when it wakes up, unless the faults have stopped by then (tests/traces/seeds/22).
    void go_back_to_former_disk(NodeIndex n) {
        if (over_ || c_.former_disks.empty() || c_.machine(n).former_disk != 0) return;
        if (c_.machine(n).node && c_.machine(n).frozen) return c_.after(20 * ms, [this, n] { go_back_to_former_disk(n); });
        c_.go_back_to_former_disk(n);
    }

    // From a small correction to a clock that lost its battery.
    void step_wall_clock(Fault const& f, NodeIndex n) {
        constexpr Ns second = 1000 * ms, year = 365 * 86'400 * second;
        static constexpr std::array<Ns, 6> steps{2 * second, -2 * second, 3600 * second, -3600 * second, year, -year};
        c_.step_wall_clock(n, steps[f.detail % steps.size()]);
    }

    void cut_links(Fault const& f, NodeIndex n) {
        bool const both = f.kind == Kind::cut_both;
        int const link = f.kind == Kind::cut_one_link ? static_cast<int>(f.detail % 2) : -1;
        for (NodeIndex from : {n, other(n)}) {
            if (from != n && !both) break;
            c_.cut(from, true, link);
            later(f, [this, from, link] { c_.cut(from, false, link); });
        }
    }

    void break_network(Fault f, NodeIndex n) {
        Conditions& conditions = c_.conditions;
        bool& broken = f.kind == Kind::partition ? conditions.lan_split : f.kind == Kind::gateway_down ? conditions.gateway_down : conditions.cable_cut[at(n)];
        broken = true;
        later(f, [&broken] { broken = false; });
        if (f.kind != Kind::isolated && f.kind != Kind::partition) return;
        f.kind = f.kind == Kind::partition && f.detail % 2 == 1 ? Kind::cut_one_way : Kind::cut_both;
        cut_links(f, n);
    }

    void processes(Fault const& f, NodeIndex n, Machine& m) {
        switch (f.kind) {
        case Kind::kill_worker: c_.kill_worker(n, std::min<Ns>(f.lasts, 2000 * ms)); break;
        case Kind::freeze_worker:
        case Kind::freeze_all:
            c_.freeze(n, f.kind == Kind::freeze_all);
            later(f, [this, n] { c_.thaw(n); });
            break;
        case Kind::upgrade:  // both: one after the other, as an operator does it
            if (f.which == 2 && n == NodeIndex::b) break;
            c_.upgrade(n, static_cast<Ns>(50 + f.detail % 500) * ms);
            if (f.which != 2) break;
            later(f, [this, n] {
                if (c_.machine(n).node) c_.probe("both were upgraded, one after the other");
                c_.upgrade(other(n), 200 * ms);
            });
            break;
        case Kind::kill_service:
            c_.kill_service(n);
            if (s_.seed >= first_clean_up_seed && f.detail % 4 != 0) c_.after(static_cast<Ns>(f.detail % 30) * ms, [this, n] { c_.clean_up(n); });
            later(f, [this, n] { c_.start_service(n); });
            break;
        case Kind::power_cut:
            c_.power_cut(n);
            later(f, [this, n] { c_.power_on(n); });
            break;
        case Kind::leave:
            if (c_.now > s_.safety_ends - 90'000 * ms) break;  // it may take a minute: not into the liveness phase
            c_.leave(n);
            c_.after(f.lasts + 5000 * ms, [this, n] {
                if (!over_) c_.start_service(n);
            });
            break;
        case Kind::lose_store:
            if (!m.powered || !counts(other(n)) || !disk_counts(c_) || f.which == 2) break;  // two lost stores need an operator: quorum force
            c_.power_cut(n);
            c_.lose_store(n);
            later(f, [this, n] { c_.power_on(n); });
            break;
        default: resources(f, n); break;
        }
    }

    // Disk and peer are lost at once. An operator sees to it that the peer stays off, and forces the node that is left; he lets the peer on
    // again once the disk is back and that node's status doesn't say "forced" any more.
    void lose_quorum(Fault const& f, NodeIndex n) {
        NodeIndex const lost = other(n);
        bool const whole = disk_counts(c_) && c_.disk_usable(n) && c_.disk_usable(lost) && c_.machine(n).former_disk == 0 && c_.machine(lost).former_disk == 0;
        if (!whole || !counts(n) || c_.machine(n).kept_off || c_.machine(lost).kept_off) return;
        c_.power_cut(lost);
        c_.machine(lost).kept_off = true;
        bool const hangs = (f.detail >> 40 & 1) != 0;
        for (NodeIndex each : {n, lost}) hangs ? c_.disk_hangs(each, true) : c_.disk_fails(each, true);
        Ns const permit = c_.spec().timing.permit.count();
        c_.after(permit + f.lasts, [this, n] { force(n); });
        c_.after(permit + f.lasts + static_cast<Ns>(f.detail % static_cast<std::uint64_t>(30 * permit)), [this, n] {
            if (over_) return;
            for (NodeIndex each : {n, other(n)}) c_.disk_fails(each, false), c_.disk_hangs(each, false);
            let_back(n);
        });
    }

    // The worker refuses while this node has a permit; nothing may be lost by it here.
    void force(NodeIndex n) {
        Machine const& m = c_.machine(n);
        if (over_ || !m.node || m.frozen || m.resume.role != Role::seeking || c_.permitted(n) || !counts(n)) return;
        c_.force(n);
        c_.probe("an operator forced quorum");
    }

    void let_back(NodeIndex n) {
        if (over_) return;
        Machine const& m = c_.machine(n);
        if (m.resume.forced) forced_in_ = m.resume.alone_term;
        // Where the force was lost on the way, status says nothing of it, and what was decided may still stand on that node alone: he looks at "on the disk", too.
        bool const on_disk = std::max(c_.disk.slot[0].newest, c_.disk.slot[1].newest) >= c_.memory.committed;
        if (!m.node || m.resume.forced || m.resume.role != Role::alone || (m.resume.alone_term != forced_in_ && !on_disk)) return c_.after(1000 * ms, [this, n] { let_back(n); });
        c_.machine(other(n)).kept_off = false;
        c_.power_on(other(n));
    }

    // Its store is one of those that the newest decision lists, and holds that decision; and one on top of it that it has stored, and nobody committed, lists it, too: a node
    // that began to give its vote back can't know whether it did.
    bool counts(NodeIndex n) const {
        Machine const& m = c_.machine(n);
        return store_counts(c_, n) && id_of(m.stored) >= c_.memory.committed && m.stored && m.stored->stores[at(n)] == m.store;
    }

    Cluster& c_;
    Scenario const& s_;
    Term forced_in_ = 0;  // by an operator, last
    bool over_ = false;
};

}  // namespace

std::string describe(Fault const& f) {
    char const* const who[] = {"A", "B", "both"};
    return std::to_string(f.at / ms) + " ms: " + kind_name(f.kind) + ", " + who[f.which] + ", for " + std::to_string(f.lasts / ms) + " ms";
}

Result run(Scenario const& scenario, std::size_t log_lines) {
    Scenario s = scenario;
    Cluster c(s.setup);
    c.conditions = s.conditions;
    c.logging = log_lines > 0;
    c.log_limit = log_lines;
    Result result;
    try {
        Player player(c, s);
        player.schedule();
        c.run_until(s.safety_ends);
        s.rest = player.heal();
        check_liveness(c, s);
        check_last_words(c);
        check_waiting_was_free(c, s);
    } catch (Violation const& v) {
        result.failed = true;
        result.invariant = v.invariant;
        result.what = v.what();
        result.at = c.now;
        if (c.logging) {
            for (auto n : {NodeIndex::a, NodeIndex::b}) c.note(c.describe(n));
            c.note(c.describe_disk());
        }
    }
    result.simulated = c.now;
    result.steps = c.steps;
    result.digest = c.digest.value() ^ c.random.next();
    result.probes = std::move(c.memory.probes);
    result.log = std::move(c.log);
    return result;
}

// Leaves faults out, in ever smaller pieces, as long as the same invariant is still broken.
Scenario shrink(Scenario s, Result const& failure, int runs) {
    if (failure.invariant != "5" && failure.invariant != "word" && failure.invariant != "waiting") {
        s.safety_ends = std::max(s.safety_ends, failure.at);
        std::erase_if(s.faults, [&](Fault const& f) { return f.at > failure.at; });
    }
    for (std::size_t piece = std::max<std::size_t>(1, s.faults.size() / 2); runs > 0;) {
        bool smaller = false;
        for (std::size_t from = 0; from < s.faults.size() && runs > 0;) {
            Scenario less = s;
            auto const first = less.faults.begin() + static_cast<std::ptrdiff_t>(from);
            less.faults.erase(first, first + static_cast<std::ptrdiff_t>(std::min(piece, s.faults.size() - from)));
            --runs;
            if (Result const r = run(less); r.failed && r.invariant == failure.invariant) {
                s = std::move(less);
                smaller = true;
            } else {
                from += piece;
            }
        }
        if (piece == 1 && !smaller) break;
        if (!smaller) piece = std::max<std::size_t>(1, piece / 2);
    }
    return s;
}

}  // namespace clusterd::sim
