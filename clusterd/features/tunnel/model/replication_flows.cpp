#include "clusterd/features/tunnel/model/replication_flows.hpp"

#include "config/attributes.hpp"
#include "config/resource_types/redis_slots.hpp"

#include <algorithm>

namespace clusterd::tunnel {

ReplicationFlows configured_flows(Spec const& spec, Decision const& decision, ReplicationFlows const& known) {
    ReplicationFlows flows;
    std::ranges::copy_if(known, std::back_inserter(flows), &ReplicationFlow::is_mirror);
    for (GroupSpec const& group : spec.groups) {
        for (ResourceSpec const& resource : group.resources) {
            if (!resource.traits.replicated || !resource.attributes.contains("port")) continue;
            Attributes const given(resource.attributes);
            auto const record = decision.copies.find(resource.name);
            auto const earlier = std::ranges::find(known, resource.name, &ReplicationFlow::resource);
            bool const has_no_copy = record == decision.copies.end() || record->second.ids == CopyRecord{}.ids;
            ReplicationFlow flow{.resource = resource.name,
                                 .port = static_cast<std::uint16_t>(given.number("port", 0)),
                                 .link = static_cast<std::uint16_t>(given.number("link", 1) - 1),
                                 .is_new = earlier == known.end() ? has_no_copy : earlier->is_new};
            flows.push_back(flow);
            if (!resource.attributes.contains("cluster-ports")) continue;
            flow.port = static_cast<std::uint16_t>(flow.port + redis_bus_port_offset);
            flow.is_only_for_nodes = true;
            flows.push_back(flow);
        }
    }
    return flows;
}

CourseFacts course_facts(Spec const& spec, Decision const& decision) {
    CourseFacts facts;
    facts.private_links.assign_range(spec.nodes[0].private_links);
    for (auto const& [resource, mark] : decision.old_copies) facts.outdated.insert(resource);
    for (GroupSpec const& group : spec.groups) {
        auto const placed = decision.groups.find(group.name);
        if (placed == decision.groups.end() || placed->second.maintenance_until == 0) continue;
        for (ResourceSpec const& resource : group.resources)
            facts.in_maintenance.insert(resource.traits.mirrored ? resource.attributes.at("drbd") : resource.name);
    }
    return facts;
}

std::vector<procedures::TunnelLink> tunnel_links(Spec const& spec, NodeIndex self) {
    NodeSpec const &own = spec.nodes[at(self)], &peer = spec.nodes[at(other(self))];
    std::vector<procedures::TunnelLink> links;
    for (std::size_t link = 0; link < std::min(own.links.size(), peer.links.size()); ++link) {
        std::string const &from = own.links[link].address, &to = peer.links[link].address;
        if (from == to || to.starts_with("127.") || to == "::1") return {};
        links.push_back({.own = from, .peer = to, .is_private = std::ranges::contains(own.private_links, link)});
    }
    if (links.size() == 1 && links.front().is_private) links.clear();
    return links;
}

}  // namespace clusterd::tunnel
