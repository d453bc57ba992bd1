#include "clusterd/programs/sentinel/directory.hpp"

#include "clusterd/diagnosis/diagnosis.hpp"

#include <algorithm>
#include <utility>

namespace clusterd::sentinel {
namespace {

// A client that hears of a lost primary asks at once, and pauses if there is no new one yet. So a usual failover is awaited.
constexpr Duration down_after = std::chrono::seconds(3);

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

void Directory::update(Status const& status, Instant requested) {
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
}

std::vector<News> Directory::take_news(Instant now) {
    std::vector<News> news;
    for (auto const& [name, service] : services(now)) add_news(name, service, now, news);
    return news;
}

// The order is that of Redis Sentinel.
void Directory::add_news(std::string const& name, Service const& service, Instant now, std::vector<News>& news) {
    Announced& last = announced_[name];
    NodeState const peer = nodes_[at(other(self_))].state;
    bool const is_orderly = peer != NodeState::down && peer != NodeState::seeking;
    auto const publish = [&](Service const& subject, News::About about, std::initializer_list<char const*> channels) {
        if (!subject.primary) return;
        for (char const* const channel : channels)
            news.push_back({channel, about, name, *subject.primary, subject.port, is_orderly});
    };
    last.lost_since = service.primary ? forever : std::min(last.lost_since, now);
    bool const has_moved = service.primary && service.primary != last.service.primary;
    bool const has_failed = service.primary ? has_moved && !service.has_replica : now - last.lost_since >= down_after;
    if (has_failed && !std::exchange(last.is_down, true)) publish(last.service, News::About::primary, {"+sdown", "+odown"});
    if (!service.primary) return;
    if (has_moved) {
        publish(last.service, News::About::primary, {"+try-failover"});
        publish(last.service, News::About::replica, {"+selected-slave", "+promoted-slave"});
        publish(last.service, News::About::primary, {"+failover-end"});
        publish(service, News::About::change_of_primary, {"+switch-master"});
        publish(service, News::About::replica, {"+slave"});
    } else if (last.is_down) {
        publish(service, News::About::primary, {"-sdown", "-odown"});
    }
    if (service.replica_is_usable != (has_moved || last.service.replica_is_usable))
        publish(service, News::About::replica, {service.replica_is_usable ? "-sdown" : "+sdown"});
    last = {.service = service};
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
