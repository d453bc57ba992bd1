// The worker's part in finishing connections on a group's old owner, and the rules for it (protocol.md, "Finishing connections").
#include "clusterd/core/model/names.hpp"
#include "clusterd/simulation/cluster.hpp"

namespace clusterd::sim {

void Cluster::finish_connections(Machine& owner, effect::FinishConnections const& order) {
    if (!order.begin) {
        if (owner.finishing.erase(order.group) != 0) probe("finishing connections were ended");
        return;
    }
    DecisionPtr const decision = owner.node->decision();
    GroupDecision const& decided = decision->groups.at(order.group);
    if (decided.owner != owner.self || decided.draining_to != other(owner.self))
        throw Violation("finishing", std::string(name_of(owner.self)) + " holds back the clients of a group that is not moving");
    owner.finishing[order.group] = {.ticket = order.ticket};
    auto const tell = [this, &owner, instance = owner.instance, ticket = order.ticket](bool serving) {
        deliver_to(owner, instance, event::FinishingChanged{ticket, serving});
    };
    Ns const prepared = draw(conditions.passing_connections);
    after(prepared, [this, tell] { tell(sync.id != 0); });
    after(prepared + draw(conditions.last_connection), [tell] { tell(false); });
}

// This is called after the effects of each step.
void Cluster::check_finishing(Machine& owner, Event const& event) {
    if (owner.emergency) owner.finishing.clear();  // The gate is closed.
    auto const* const changed = std::get_if<event::FinishingChanged>(&event);
    if (changed != nullptr && !changed->serving)
        std::erase_if(owner.finishing, [changed](auto const& entry) { return entry.second.ticket == changed->ticket; });
    for (auto& [name, finishing] : owner.finishing) {
        std::string const what = std::string(name_of(owner.self)) + " finishes the connections of " + name;
        GroupSpec const* const group = find_by_name(owner.node->spec(), name).group;
        if (group == nullptr) throw Violation("finishing", what + ", which is not configured");
        if (changed != nullptr && changed->ticket == finishing.ticket) {
            probe("connections were finishing on the old owner");
            finishing.until = clock(owner.self) + group->finish_connections;
        }
        if (!permitted(owner.self)) throw Violation("finishing", what + " without a permit");
        if (owner.resume.role != Role::joined) throw Violation("finishing", what + " without its peer");
        if (clock(owner.self) > finishing.until) throw Violation("finishing", what + " after the time is up");
    }
}

}  // namespace clusterd::sim
