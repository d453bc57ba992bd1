// The guard of a simulated machine: it ends everything before the permit does, whatever the worker does, and proves that it is gone.
#include "clusterd/simulation/cluster.hpp"
#include "clusterd/simulation/copied_files.hpp"

#include <algorithm>

namespace clusterd::sim {

void Cluster::set_permit(Machine& m, Instant end) {
    check_permit(m, end);
    bool const cut_short = end < m.permit_end;  // the worker has its guard look at once (Worker::permit; trace 20)
    m.permit_end = end;
    m.latest_end = std::max(m.latest_end, end);
    m.permit_incarnation = m.incarnation;
    for (auto const& [name, running] : m.running)
        if (running.address && running.truth != Truth::off) check_two_owners(name);
    if (end <= clock(m.self)) {  // given back: the guard ends what still runs, by the end that the permit had
        if (m.guard && !m.guard_frozen) start_emergency(m, false);
        return nothing_runs_at(m, m.latest_end);
    }
    if (m.check_scheduled && !cut_short) return;
    m.check_scheduled = true;
    at(true_time(m.self, end - m.timing.kill), [this, &m] { guard_check(m); });
}

// At permit end - K, whatever the worker does. A worker that is well has begun the emergency stop itself by then.
void Cluster::guard_check(Machine& m) {
    m.check_scheduled = false;
    if (!m.powered || m.paused || m.permit_end == long_ago) return;  // paused: asked again when it wakes
    // A worker that is well is a moment earlier than its guard, which then finds nothing to do.
    bool const well = m.node && !m.frozen;
    Duration const grace = well ? std::min<Duration>(Duration{conditions.scheduling.high + ms}, m.timing.kill / 8) : Duration{0};
    Instant const start = m.permit_end - m.timing.kill + grace;
    if (clock(m.self) < start) {
        m.check_scheduled = true;
        return at(true_time(m.self, start), [this, &m] { guard_check(m); });
    }
    Instant const end = m.permit_end;
    if (m.guard && !m.guard_frozen && !m.emergency) {
        bool runs = false;
        for (auto const& [name, running] : m.running) runs = runs || running.truth != Truth::off;
        if (runs) {
            bool const late = Duration{conditions.scheduling.high} >= m.timing.kill / 8;
            probe(!well ? "guard stops for a dead or frozen worker" : late ? "guard stops before a worker whose timer is late" : "guard stops before the worker does");
            if (logging && well && !late) note(describe(m.self));
            start_emergency(m, true);
        }
    }
    nothing_runs_at(m, end);
}

void Cluster::nothing_runs_at(Machine& m, Instant end) {
    at(true_time(m.self, end), [this, &m, end, guard = m.guard_started] {
        if (!m.guard || m.guard_started != guard || m.latest_end > end) return;
        if (m.paused) return m.when_woken.push_back([this, &m, end] { nothing_runs_at(m, end); });
        if (clock(m.self) < end) return nothing_runs_at(m, end);  // it was paused meanwhile
        if (m.guard_frozen) return;
        for (auto const& [name, running] : m.running)
            if (!running.address && running.truth != Truth::off && running.truth != Truth::dying && !running.frozen)
                throw Violation("4", std::string(name_of(m.self)) + " runs " + name + " at its permit's end");
    });
}

void Cluster::start_emergency(Machine& m, bool by_guard) {
    if (by_guard && logging) note(std::string(name_of(m.self)) + ": the guard stops everything");
    if (m.emergency) return;
    freeze_listed(m);
    for (auto const& [name, files] : copied)
        if (auto const found = m.running.find(name); found == m.running.end() || !found->second.frozen) files->emergency_stop(m.self);
    m.emergency = true;
    m.emergency_unproven = false;
    std::uint64_t const serial = ++m.emergency_serial;
    Ns last = 0;
    for (auto& [name, running] : m.running) {
        running.queue.clear();
        ++running.serial;
        running.busy = false;
        if (running.truth == Truth::off || running.frozen) continue;
        Ns const takes = draw(conditions.emergency);
        last = std::max(last, takes);
        after(takes, [this, &m, serial, r = &running] {
            if (m.emergency_serial == serial) kill(m, *r);
        });
    }
    after(last + ms / 10, [this, &m, serial] { emergency_over(m, serial, false); });
}

// The guard looks until all has ended; after 5 s it says that it can't prove it, and goes on looking.
void Cluster::emergency_over(Machine& m, std::uint64_t serial, bool late) {
    if (m.emergency_serial != serial) return;
    bool gone = true;
    for (auto& [name, running] : m.running) gone = (running.frozen || kill(m, running)) && gone;
    if (!gone) {
        if (!late) {
            after(5000 * ms, [this, &m, serial] {
                if (m.emergency_serial != serial || !m.emergency) return;
                probe("emergency stop not proven");
                m.emergency_unproven = true;
                for (auto& [name, running] : m.running) act_next(m, running);
                if (m.node) deliver(m, event::EmergencyStopped{false, "something was killed, but is still there", m.frozen_since != forever});
            });
        }
        return after(1000 * ms, [this, &m, serial] { emergency_over(m, serial, true); });
    }
    m.emergency = false;
    for (auto& [name, running] : m.running) act_next(m, running);
    if (m.node) deliver(m, event::EmergencyStopped{true, "", m.frozen_since != forever});
}

bool Cluster::permitted(NodeIndex n) const {
    Machine const& m = machine(n);
    return m.powered && clock(n) < m.permit_end;
}

}  // namespace clusterd::sim
