#include "clusterd/programs/worker/finishing/new_owner.hpp"

#include "clusterd/adapters/connections/connection_keeper.hpp"

#include <algorithm>

namespace clusterd::finishing {
namespace {

Result<Done> pass_lists_on(Relay& relay, FinishingGroup const& group, std::vector<std::string> const& texts) {
    connections::ConnectionsByAddress lists;
    for (std::string const& text : texts) {
        auto const update = connections::decode_list_update(text);
        if (!update || !group.addresses().contains(update->address)) return Error{"the list does not match the configuration"};
        lists[update->address].insert(update->connections.begin(), update->connections.end());
    }
    return relay.pass_on(lists, group.limit);
}

}  // namespace

void NewOwner::take(Message const& message) {
    if (message.step == Step::open) return begin(message);
    auto const found = arrivals_.find(message.group);
    if (found == arrivals_.end() || found->second.open.ticket != message.ticket) return;
    found->second.open.connections = message.connections;
    if (message.step == Step::ended) end(message.group, message.connections != 0);
}

void NewOwner::begin(Message const& open) {
    auto const found = shared_.groups.find(open.group);
    FinishingGroup const group = found == shared_.groups.end() ? FinishingGroup{} : found->second;
    arrivals_.insert_or_assign(open.group, Arrival{group, open, shared_.now() + group.limit});
    for (IpAddress const& address : group.addresses()) shared_.parts.keeper.postpone_tickles(address);
    shared_.with_relay([this, group, open](Relay& relay) -> Completion {
        auto const passed = pass_lists_on(relay, group, open.lists);
        Message const ready{Step::ready, open.group, open.ticket, 0, passed ? "" : "on the other node, " + passed.error()};
        return [this, ready] { shared_.tell_peer(ready); };
    });
}

// If the group has returned, this node accepts connections only after the relay's earlier jobs.
void NewOwner::resource_is_online(std::string const& resource) {
    for (auto const& [name, arrival] : arrivals_) {
        auto const found = arrival.group.by_resource.find(resource);
        if (found == arrival.group.by_resource.end()) continue;
        Message const arrived{Step::arrived, name, arrival.open.ticket, 0, format_address(found->second)};
        shared_.with_relay([this, arrived](Relay&) -> Completion { return [this, arrived] { shared_.tell_peer(arrived); }; });
    }
}

void NewOwner::end_all() {
    while (!arrivals_.empty()) end(arrivals_.begin()->first, true);
}

// An old owner that is lost or has no permit cannot send its resets.
void NewOwner::end(std::string const& group, bool resets_clients) {
    auto const entry = arrivals_.extract(group);
    shared_.with_relay([this, resets_clients, arrival = std::move(entry.mapped())](Relay& relay) -> Completion {
        for (IpAddress const& address : arrival.group.addresses()) relay.end_passing_on(address);
        return [this, resets_clients, arrival] {
            if (arrivals_.contains(arrival.open.group)) return;  // The next move has begun.
            for (IpAddress const& address : arrival.group.addresses())
                shared_.parts.keeper.resume_tickles(address, !resets_clients);
            if (!resets_clients) return;
            for (std::string const& list : arrival.open.lists) shared_.parts.keeper.reset(list);
        };
    });
}

std::optional<FinishingStatus> NewOwner::status_of(std::string const& group) const {
    auto const found = arrivals_.find(group);
    if (found == arrivals_.end()) return std::nullopt;
    return FinishingStatus{other(shared_.context.self), found->second.open.connections,
                           to_ms(std::max(found->second.until - shared_.now(), Duration{0}))};
}

}  // namespace clusterd::finishing
