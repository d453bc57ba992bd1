// `clusterd --clean-up` on a simulated machine: the sweep, and then the real Farewell.
#include "clusterd/core/membership/farewell.hpp"

#include "clusterd/core/model/protection.hpp"
#include "clusterd/simulation/cluster.hpp"

namespace clusterd::sim {

struct RunningFarewell {
    Farewell core;
    Instant tick_at = long_ago;
};

void Cluster::clean_up(NodeIndex node) {
    Machine& killed = machine(node);
    if (!killed.powered || killed.guard || killed.farewell || !killed.stored) return;
    everything_off(killed, true);
    // The sweep cannot see what needs a fence, so such a resource may still run. It is off only for the simulator's other checks.
    bool const stopped = std::ranges::all_of(
        killed.running, [](auto const& entry) { return entry.second.truth == Truth::off || waits_for_fence(*entry.second.spec); });
    killed.instance = ++next_process_;
    killed.incarnation = 1000 * (++next_incarnation_) + at(node) + 1;
    killed.disk_busy = false;
    killed.disk_queue.clear();
    killed.disk_known = 0;
    killed.wrote.reset();
    note(std::string(name_of(node)) + (stopped ? ": the clean-up has stopped everything" : ": something survives the clean-up"));
    Farewell::Start const start{node, killed.incarnation, killed.store, killed.terms, killed.stored, stopped};
    killed.farewell = std::make_shared<RunningFarewell>(RunningFarewell{Farewell(start, now_at(node))});
    step_farewell(killed, event::Tick{});
}

void Cluster::step_farewell(Machine& killed, Event const& event) {
    std::shared_ptr<RunningFarewell> const running = killed.farewell;
    for (Effect const& effect : running->core.step(now_at(killed.self), event)) {
        if (auto const* read = std::get_if<effect::DiskRead>(&effect)) disk_read(killed, *read);
        if (auto const* send = std::get_if<effect::SendHeartbeat>(&effect)) send_heartbeat(killed, send->heartbeat);
        auto const* cycle = std::get_if<effect::DiskCycle>(&effect);
        if (cycle == nullptr) continue;
        for (auto const& [name, resource] : killed.running)
            if (resource.truth != Truth::off || (!resource.dropped && waits_for_fence(*resource.spec)))
                throw Violation("word",
                                std::string(name_of(killed.self)) + " writes the stop mark, but " + name + " is still there");
        probe("the clean-up wrote the stop mark");
        disk_cycle(killed, *cycle);
    }
    if (running->core.is_over(now_at(killed.self))) return end_farewell(killed);
    if (running->tick_at == running->core.next_wakeup()) return;
    running->tick_at = running->core.next_wakeup();
    at(true_time(killed.self, running->tick_at) + ms / 10, [this, &killed, running] {
        if (killed.farewell == running) step_farewell(killed, event::Tick{});
    });
}

void Cluster::end_farewell(Machine& killed) {
    if (!killed.farewell) return;
    killed.farewell.reset();
    ++killed.disk_request_id;
}

}  // namespace clusterd::sim
