#include "clusterd/programs/sentinel/directory.hpp"

#include "clusterd/diagnosis/diagnosis.hpp"

#include <algorithm>

namespace clusterd::sentinel {
namespace {

// A node that is joined grants its peer the permit. A node that runs alone knows that its peer has none.
bool has_permit(Status const& status, NodeIndex node) {
    if (!holds_permit(status)) return false;
    NodeState const state = status.nodes[at(node)].state;
    return node == status.self || (status.permit == PermitSource::joined && (state == NodeState::up || state == NodeState::paused));
}

Service service_of(Status const& status, GroupStatus const& group, ResourceStatus const& resource) {
    if (!group.owner || !has_permit(status, *group.owner) || resource.report.state != ResourceState::online) return {};
    auto const& copies = status.replicated.at(resource.name).copies;
    CopyState const& primary = copies[at(*group.owner)].state;
    CopyStatus const& replica = copies[at(other(*group.owner))];
    if (primary.role != CopyRole::primary || primary.port == 0) return {};
    bool const has_replica = replica.state.role == CopyRole::replica && !replica.kept;
    return {group.owner, primary.port, has_replica, has_replica && replica.current && replica.state.streaming};
}

}  // namespace

std::vector<PrimaryChange> Directory::update(Status const& status, Instant requested) {
    self_ = status.self;
    nodes_ = status.nodes;
    valid_until_ = holds_permit(status) ? requested + std::chrono::milliseconds(status.permit_remaining_ms) : long_ago;
    services_.clear();
    for (GroupStatus const& group : status.groups)
        for (ResourceStatus const& resource : group.resources)
            if (resource.type == "redis" && status.replicated.contains(resource.name))
                services_[resource.name] = service_of(status, group, resource);
    for (auto const& [alias, resource] : naming_.aliases)
        if (auto const found = services_.find(resource); found != services_.end()) services_.emplace(alias, found->second);

    std::vector<PrimaryChange> changes;
    for (auto const& [name, service] : services_) {
        if (!service.primary || (announced_.contains(name) && announced_.at(name) == service.primary)) continue;
        announced_[name] = *service.primary;
        changes.push_back({name, *service.primary, service.port});
    }
    return changes;
}

std::map<std::string, Service> Directory::services(Instant now) const {
    std::map<std::string, Service> known = services_;
    if (has_quorum(now)) return known;
    for (auto& [name, service] : known) service = {};
    return known;
}

std::string Directory::address_of(NodeIndex node, std::string const& dialled) const {
    if (auto const given = naming_.addresses.find(node_name(node)); given != naming_.addresses.end()) return given->second;
    auto const& own_links = nodes_[at(self_)].links;
    auto const& links = nodes_[at(node)].links;
    auto const used = std::ranges::find(own_links, dialled, &LinkStatus::address);
    auto const index = used == own_links.end() ? 0 : static_cast<std::size_t>(used - own_links.begin());
    return index < links.size() ? links[index].address : node_name(node);
}

std::vector<std::string> Directory::unknown_names() const {
    std::vector<std::string> problems;
    for (auto const& [alias, resource] : naming_.aliases)
        if (!services_.contains(resource)) problems.push_back("--alias: the cluster has no redis resource '" + resource + "'");
    for (auto const& [node, address] : naming_.addresses)
        if (node != nodes_[0].name && node != nodes_[1].name)
            problems.push_back("--announce: the cluster has no node '" + node + "'");
    return problems;
}

}  // namespace clusterd::sentinel
