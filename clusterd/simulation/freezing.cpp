// How the guard of a simulated machine freezes and thaws resources, and the check that no outdated process is thawed.
#include "clusterd/core/model/freezing.hpp"
#include "clusterd/core/model/names.hpp"
#include "clusterd/simulation/cluster.hpp"
#include "clusterd/simulation/replicated_service.hpp"

namespace clusterd::sim {

// While something is frozen, the list can only shrink, and the guard kills what it loses.
void Cluster::set_may_freeze(Machine& owner, std::vector<std::string> const& resources) {
    std::set<std::string> const wanted(resources.begin(), resources.end());
    if (owner.frozen_since == forever) {
        owner.may_freeze = wanted;
        return;
    }
    if (std::erase_if(owner.may_freeze, [&wanted](std::string const& name) { return !wanted.contains(name); }) == 0) return;
    probe("a frozen resource was killed");
    if (owner.may_freeze.empty()) owner.frozen_since = forever;
    for (auto& [name, running] : owner.running)
        if (running.frozen && !owner.may_freeze.contains(name)) kill(owner, running);
    if (owner.guard && !owner.guard_frozen) start_emergency(owner, true);
}

void Cluster::freeze_listed(Machine& owner) {
    if (owner.may_freeze.empty() || owner.frozen_since != forever) return;
    owner.frozen_since = clock(owner.self);
    for (std::string const& name : owner.may_freeze) {
        Running& running = owner.running.at(name);
        running.frozen = running.truth != Truth::off && running.truth != Truth::dying;
        running.is_outdated = false;
        if (!running.frozen) continue;
        probe("a resource was frozen");
        if (logging) note(std::string(name_of(owner.self)) + ": " + name + " is frozen");
    }
    after(longest_freeze.count() + (60'000 * ms), [&owner, since = owner.frozen_since] {
        if (owner.frozen_since == since && owner.node && !owner.frozen)
            throw Violation("freeze", std::string(name_of(owner.self)) + " keeps resources frozen for too long");
    });
}

void Cluster::thaw_resources(Machine& owner) {
    if (owner.frozen_since == forever || owner.emergency || clock(owner.self) >= owner.permit_end - owner.timing.kill) return;
    owner.frozen_since = forever;
    for (auto& [name, running] : owner.running) {
        if (!std::exchange(running.frozen, false)) continue;
        probe("a resource was thawed");
        if (logging) note(std::string(name_of(owner.self)) + ": " + name + " is thawed");
        if (running.is_outdated && !stale(owner.self))
            throw Violation("freeze", std::string(name_of(owner.self)) + " thaws " + name + ", which the peer has run since");
        check_two_owners(name);
    }
    for (auto& [name, service] : services) service->worker_started();
}

void Cluster::note_start_for_frozen_peer(Machine const& starter, std::string const& resource) {
    Machine& peer = machine(other(starter.self));
    GroupSpec const* const group = peer.frozen_since == forever ? nullptr : find_by_name(peer.config->spec, resource).group;
    // A machine that was paused may also start what its peer still runs, and nothing tells the peer.
    if (group == nullptr || excused(starter.self)) return;
    for (ResourceSpec const& member : group->resources) peer.running.at(member.name).is_outdated = true;
    probe("a group was taken from a node with frozen resources");
}

}  // namespace clusterd::sim
