// The storage below a machine's copies, and the duty that watches it.
#include "clusterd/simulation/cluster.hpp"

namespace clusterd::sim {

// The watch needs a moment, in which a service may already fail.
void Cluster::set_storage(NodeIndex node, StorageFault fault) {
    note(std::string(name_of(node)) + ": the storage has the fault " + std::to_string(static_cast<int>(fault)));
    storage[at(node)] = fault;
    storage_changed[at(node)] = now;
    test_storage(machine(node), 1000 * ms);
}

void Cluster::test_storage(Machine& tester, Ns takes) {
    if (!storage[at(tester.self)]) return;
    after(takes, [this, &tester, instance = tester.instance, began = clock(tester.self)] {
        StorageFault const fault = *storage[at(tester.self)];
        Instant const since = clock(tester.self) - Duration{now - storage_changed[at(tester.self)]};
        for (GroupSpec const& group : spec().groups)
            for (ResourceSpec const& resource : group.resources)
                if (resource.traits.replicated || resource.traits.copied || resource.traits.mirrored)
                    deliver_to(
                        tester, instance,
                        event::StorageObserved{resource.name, fault, "the disk is ill", since, began, Duration{storage_latency}});
    });
}

}  // namespace clusterd::sim
