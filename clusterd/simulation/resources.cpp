// What really runs on a machine: each resource with its host, which does one action after another, slowly, badly or not at all.
#include "clusterd/simulation/cluster.hpp"
#include "clusterd/simulation/copied_files.hpp"
#include "clusterd/simulation/replicated_service.hpp"

#include "clusterd/core/membership/fencing.hpp"

#include <utility>

namespace clusterd::sim {

// Does something that an outsider could notice. An address does while its gate is open; a process while its guard runs.
bool Cluster::active(NodeIndex n, std::string const& resource) const {
    Machine const& m = machine(n);
    auto const found = m.running.find(resource);
    if (found != m.running.end() && found->second.frozen) return false;
    // What waits for a fence must be safe from whatever a machine does that has power, in whatever state its processes or its clock are.
    if (m.powered && found != m.running.end() && waits_for_fence(*found->second.spec)) return found->second.truth != Truth::off;
    if (found != m.running.end() && found->second.spec->traits.replicated && !permitted(n)) return false;  // the gate covers its port
    if (!m.powered || excused(n) || found == m.running.end() || found->second.truth == Truth::off || found->second.truth == Truth::dying) return false;
    // This is the smallest margin that the real gate uses for the permit, on any kernel.
    Duration const margin = std::clamp<Duration>(m.timing.permit / 20, std::chrono::milliseconds(3), std::chrono::milliseconds(15));
    if (found->second.address) return !found->second.gate_shut && clock(n) < m.permit_end - margin;
    return m.guard && !(m.guard_frozen && clock(n) >= m.permit_end);
}

void Cluster::set_truth(Machine& m, Running& r, Truth truth) {
    if (r.truth == truth) return;
    r.died_unseen = false;
    r.held = false;
    if (logging) {
        static char const* const names[] = {"is off", "is starting", "is online", "is stopping", "left remains", "is killed, but not gone"};
        note(std::string(name_of(m.self)) + ": " + r.spec->name + " " + names[static_cast<int>(truth)]);
    }
    if (r.truth == Truth::on && conditions.nothing_may_stop)
        throw Violation("6", std::string(name_of(m.self)) + " takes " + r.spec->name + " offline, though nothing asked for it but " + conditions.only_fault);
    r.truth = truth;
    if (std::exchange(r.frozen, false) && copied.contains(r.spec->name)) copied.at(r.spec->name)->emergency_stop(m.self);
    if ((truth == Truth::starting || truth == Truth::on) && !may_be_on_both(*r.spec)) note_start_for_frozen_peer(m, r.spec->name);
    if (r.spec->traits.replicated && truth != Truth::on) services.at(r.spec->name)->armed_server_killed(m.self);
    if (truth != Truth::off && truth != Truth::dying) check_two_owners(r.spec->name);
    if (truth == Truth::on && r.spec->traits.mirrored) promote(m, r);
}

void Cluster::everything_off(Machine& m, bool addresses_too) {
    m.may_freeze.clear();
    m.frozen_since = forever;
    for (auto& [name, r] : m.running) {
        ++r.serial;
        r.busy = false;
        r.queue.clear();
        r.checks = false;
        ++r.checks_serial;
        if (auto const files = copied.find(name); files != copied.end()) files->second->emergency_stop(m.self);
        bool const stays = r.truth == Truth::dying && m.powered && r.dies_at > now;  // its kernel keeps it, whoever was its parent
        if (!stays && (addresses_too || !r.address)) set_truth(m, r, Truth::off);
    }
}

// ---- actions --------------------------------------------------------------------------------------------------------------------

void Cluster::act(Machine& m, effect::ResourceAction const& a) {
    auto const found = m.running.find(a.resource);
    if (found == m.running.end() || found->second.dropped) throw Violation("resource", "an action on " + a.resource + ", which is not configured");
    Running& r = found->second;
    if (a.kind == ActionKind::prepare) return;  // only looks; has no answer
    if (a.kind == ActionKind::start) check_start(m, r);
    if (a.kind == ActionKind::stop) check_stop(m, r);
    if (a.kind == ActionKind::kill) {  // ends whatever is under way
        r.queue.clear();
        ++r.serial;
        r.busy = false;
    }
    r.queue.push_back({a, m.instance});
    act_next(m, r);
}

void Cluster::act_next(Machine& m, Running& r) {
    if (r.busy || r.queue.empty() || (m.emergency && !m.emergency_unproven)) return;
    Running::Queued const q = r.queue.front();
    r.queue.pop_front();
    act_now(m, r, q);
}

void Cluster::report(Machine& m, Running const& r, Running::Queued const& q, ResourceState state, char const* message) {
    deliver_to(m, q.instance, event::ResourceChanged{r.spec->name, q.action.action, state, message, true, obstacle(m.self, r.spec->name), r.held ? Intervention::stopped : Intervention::none});
}

void Cluster::finish(Machine& m, std::string const& name, std::uint64_t serial, std::function<void(Running&)> what) {
    Running& r = m.running.at(name);
    if (r.serial != serial || !r.busy) return;
    r.busy = false;
    what(r);
    act_next(m, r);
}

void Cluster::act_now(Machine& m, Running& r, Running::Queued const& q) {
    r.busy = true;
    if (std::exchange(r.gate_shut, false)) check_two_owners(r.spec->name);  // a start opens it, and so may what a probe finds
    std::uint64_t const serial = ++r.serial;
    std::string const& name = r.spec->name;
    if (r.frozen) {  // The guard refuses what the driver asks, and reports a stop soon.
        r.busy = false;
        return;
    }
    if (r.spec->traits.replicated && !m.emergency) {
        r.current = q;
        return services.at(name)->act(m, r, q);
    }
    bool const hangs = random.chance(q.action.kind == ActionKind::start ? conditions.start_hangs : conditions.stop_hangs) ||
                       (q.action.kind == ActionKind::start ? conditions.start_stalls : conditions.stop_stalls)[at(m.self)].contains(name);
    Ns const timeout = q.action.timeout.count() > 0 ? q.action.timeout.count() : 60'000 * ms;
    auto const end = [&](Ns takes, std::function<void(Running&)> what) {
        after(takes, [this, &m, name, serial, what = std::move(what)] { finish(m, name, serial, what); });
    };
    if (m.emergency)  // until it is over the guard starts no host that could do anything
        return end(10'000 * ms, [this, &m, q](Running& x) { report(m, x, q, ResourceState::unknown, "an emergency stop is under way"); });
    if (r.spec->traits.copied && q.action.kind != ActionKind::probe) {
        if (!copied.contains(name)) copied[name] = std::make_shared<CopiedFiles>(*this, name);
        CopiedFiles::Progress const progress = copied.at(name)->before(m.self, q.action);
        if (progress == CopiedFiles::Progress::waiting) return end(50 * ms, [q](Running& x) { x.queue.push_front(q); });
        if (progress == CopiedFiles::Progress::overdue)
            return end(ms, [this, &m, q](Running& x) { report(m, x, q, ResourceState::failed, "the peer's copy could not be marked"); });
    }
    switch (q.action.kind) {
    case ActionKind::probe:
        end(random.between(ms / 10, 3 * ms), [this, &m, q](Running& x) {
            ResourceState const s = x.truth == Truth::on ? ResourceState::online : x.truth == Truth::off ? ResourceState::offline : ResourceState::failed;
            report(m, x, q, s, "");
        });
        break;
    case ActionKind::start:
        if (r.truth == Truth::dying && r.spec->repairable) {  // A repair cannot know that it is stuck, and fails.
            end(ms / 10, [this, &m, q](Running& x) { report(m, x, q, ResourceState::failed, "did not start"); });
            break;
        }
        if (r.truth == Truth::dying) throw Violation("resource", std::string(name_of(m.self)) + " starts " + name + " beside what can't be killed");
        if (clock(m.self) >= m.permit_end - m.timing.kill) {  // the guard starts nothing without a permit
            end(ms / 10, [this, &m, q](Running& x) { report(m, x, q, ResourceState::failed, "refused: no permit"); });
        } else if (r.truth == Truth::on) {
            r.held = r.held && q.action.held;
            end(ms / 10, [this, &m, q](Running& x) { report(m, x, q, ResourceState::online, ""); });
        } else if (conditions.blocked[at(m.self)].contains(name)) {
            probe("a start waited for its precondition");
            end(ms / 10, [this, &m, q](Running& x) { deliver_to(m, q.instance, event::ResourceChanged{x.spec->name, q.action.action, ResourceState::offline, "", false, "its precondition is missing"}); });
        } else if (hangs) {
            probe("a start hung");
            set_truth(m, r, Truth::starting);
            end(timeout, [this, &m, q](Running& x) {
                set_truth(m, x, Truth::remains);
                report(m, x, q, ResourceState::failed, "online timed out");
            });
        } else {
            set_truth(m, r, Truth::starting);
            bool const fails = random.chance(conditions.start_fails) || conditions.cannot_run[at(m.self)].contains(name);
            end(std::min(timeout, draw(conditions.start)), [this, &m, q, fails](Running& x) {
                if (!x.address && conditions.blocked[at(m.self)].contains(x.spec->name)) {
                    set_truth(m, x, Truth::off);
                    return report(m, x, q, ResourceState::failed, "did not start");
                }
                if (fails) set_truth(m, x, random.chance(0.5) ? Truth::remains : Truth::off);
                else set_truth(m, x, Truth::on);
                x.held = !fails && q.action.held;
                report(m, x, q, fails ? ResourceState::failed : ResourceState::online, fails ? "did not start" : "");
            });
        }
        break;
    case ActionKind::stop:
        if (r.truth == Truth::dying) {
            end(timeout, [this, &m, q](Running& x) {
                bool const gone = kill(m, x);
                report(m, x, q, gone ? ResourceState::offline : ResourceState::failed, "did not stop");
            });
            break;
        }
        if (r.truth == Truth::off) {
            end(ms / 10, [this, &m, q](Running& x) { report(m, x, q, ResourceState::offline, ""); });
            break;
        }
        set_truth(m, r, Truth::stopping);
        if (hangs) probe("a stop hung");
        if (hangs || random.chance(conditions.stop_fails)) {
            end(hangs ? timeout : std::min(timeout, draw(conditions.stop)), [this, &m, q](Running& x) {
                set_truth(m, x, Truth::remains);
                report(m, x, q, ResourceState::failed, "did not stop");
            });
        } else {
            end(std::min(timeout, draw(conditions.stop)), [this, &m, q](Running& x) {
                set_truth(m, x, Truth::off);
                report(m, x, q, ResourceState::offline, "");
            });
        }
        break;
    default: break;
    case ActionKind::kill:
        end(random.between(ms / 10, 5 * ms), [this, &m, q](Running& x) {
            bool const gone = kill(m, x);
            report(m, x, q, gone ? ResourceState::offline : ResourceState::failed, gone ? "" : "killed, but it is still there");
        });
        break;
    }
}

// Sends the signal that can't be ignored; false: what got it is still there.
bool Cluster::kill(Machine& m, Running& r) {
    if (r.truth == Truth::off) return true;
    if (r.truth != Truth::dying) {
        if (!random.chance(conditions.unkillable)) {
            set_truth(m, r, Truth::off);
            return true;
        }
        probe("killed in vain");
        set_truth(m, r, Truth::dying);
        r.dies_at = now + draw(conditions.dies_after);
    }
    if (r.dies_at > now) return false;
    set_truth(m, r, Truth::off);
    return true;
}

// ---- what happens without being asked ------------------------------------------------------------------------------------------

void Cluster::resource_dies(NodeIndex n, std::string const& resource) {
    Machine& m = machine(n);
    auto const found = m.running.find(resource);
    if (!m.guard || found == m.running.end() || found->second.truth != Truth::on || found->second.busy) return;
    probe("a resource died");
    set_truth(m, found->second, Truth::off);
    deliver(m, event::ResourceChanged{resource, 0, ResourceState::failed, "exited by itself"});
}

void Cluster::systemctl(NodeIndex n, std::string const& resource, bool stops) {
    intervene(n, resource, stops ? Intervention::stopped : Intervention::none);
}

void Cluster::intervene(NodeIndex n, std::string const& resource, Intervention seen) {
    Machine& m = machine(n);
    auto const found = m.running.find(resource);
    if (!m.guard || found == m.running.end() || found->second.truth != Truth::on || found->second.busy) return;
    found->second.held = seen == Intervention::stopped || seen == Intervention::disabled;
    deliver(m, event::ResourceChanged{resource, 0, ResourceState::online, "", true, "", seen});
}

void Cluster::resource_sticks(NodeIndex n, std::string const& resource, Ns until) {
    Machine& m = machine(n);
    Running& r = m.running.at(resource);
    if (!m.guard || r.truth != Truth::on || r.busy) return;
    set_truth(m, r, Truth::dying);
    r.dies_at = until;
    deliver(m, event::ResourceChanged{resource, 0, ResourceState::failed, "doesn't answer"});
}

void Cluster::resource_breaks(NodeIndex n, std::string const& resource) {
    conditions.cannot_run[at(n)].insert(resource);
    resource_dies(n, resource);
}

// It does nothing any more, and only a health agent could tell.
void Cluster::resource_dies_unseen(NodeIndex n, std::string const& resource) {
    Machine& m = machine(n);
    auto const found = m.running.find(resource);
    if (!m.guard || found == m.running.end() || found->second.truth != Truth::on || found->second.busy) return;
    probe("a resource died unseen");
    set_truth(m, found->second, Truth::off);
    found->second.died_unseen = true;
}

void Cluster::run_checks(Machine& m, effect::Checks const& c) {
    auto const found = m.running.find(c.resource);
    if (found == m.running.end()) return;
    Running& r = found->second;
    r.checks = c.run;
    std::uint64_t const serial = ++r.checks_serial;
    if (!c.run) return;
    for (std::size_t i = 0; i < r.spec->health.size(); ++i)
        after(random.between(1, 1000) * ms, [this, &m, name = r.spec->name, serial, i] { check_once(m, name, serial, i); });
}

void Cluster::check_once(Machine& m, std::string const& name, std::uint64_t serial, std::size_t which) {
    Running const& r = m.running.at(name);
    if (!r.checks || r.checks_serial != serial || !m.node || which >= r.spec->health.size()) return;
    auto const& health = r.spec->health[which];
    event::HealthResult result;
    result.resource = name;
    result.check = static_cast<int>(which);
    bool const well = r.truth == Truth::on && !r.held && conditions.healthy[at(m.self)];
    Agents const agents = conditions.agents[at(m.self)];
    if (agents == Agents::silent) probe("a health agent hung");
    if (agents == Agents::always_ok && !well) probe("a health agent said ok of a dead resource");
    if (agents == Agents::always_failed && well) probe("a health agent said failed of a well resource");
    bool const says_ok = agents == Agents::always_ok || (agents == Agents::truthful && well);
    result.result = says_ok ? Health::ok : Health::failed;
    after(health.every.count(), [this, &m, name, serial, which] { check_once(m, name, serial, which); });
    if (agents == Agents::silent) return;
    deliver(m, result);
}

}  // namespace clusterd::sim
