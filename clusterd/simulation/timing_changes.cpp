// The simulated guard follows the timing that its worker uses, as the real guard does through the shared memory.
#include "clusterd/simulation/cluster.hpp"

namespace clusterd::sim {

void Cluster::follow_timing(Machine& m) {
    Timing const& timing = m.node->timing();
    if (timing == m.timing) return;
    probe("a node changed its timing");
    bool const stops_earlier = timing.kill > m.timing.kill;
    m.timing = timing;
    if (timing.longest_permit() > memory.slowest.permit) memory.slowest.permit = timing.longest_permit();
    memory.slowest.heartbeat = std::max(memory.slowest.heartbeat, timing.heartbeat);
    memory.slowest.suspect = std::max(memory.slowest.suspect, timing.suspect);
    if (!stops_earlier || m.permit_end == long_ago) return;
    m.check_scheduled = true;
    at(true_time(m.self, m.permit_end - timing.kill), [this, &m] { guard_check(m); });
}

}  // namespace clusterd::sim
