// Preconditions that are missing on a machine, such as a carrier or a server that a resource needs.
#include "clusterd/simulation/cluster.hpp"

namespace clusterd::sim {

std::string Cluster::obstacle(NodeIndex n, std::string const& resource) const {
    return conditions.blocked[at(n)].contains(resource) ? "its precondition is missing" : "";
}

// An address stays online without its carrier. Anything else dies with its precondition. Nobody watches what is offline.
void Cluster::block(NodeIndex n, std::string const& resource, bool blocked) {
    if (blocked)
        conditions.blocked[at(n)].insert(resource);
    else
        conditions.blocked[at(n)].erase(resource);
    note(std::string(name_of(n)) + ": " + resource + (blocked ? " is blocked" : " is no longer blocked"));
    Machine& m = machine(n);
    auto const found = m.running.find(resource);
    if (!m.guard || found == m.running.end() || found->second.truth != Truth::on || found->second.busy) return;
    if (!found->second.address && !blocked) return;
    probe(found->second.address ? "an address lost or regained its carrier" : "a resource died with its precondition");
    if (!found->second.address) set_truth(m, found->second, Truth::off);
    ResourceState const state = found->second.address ? ResourceState::online : ResourceState::failed;
    deliver(m, event::ResourceChanged{resource, 0, state, "", true, obstacle(n, resource)});
}

}  // namespace clusterd::sim
