// See ledger.hpp.
#include "clusterd/adapters/connections/ledger.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

namespace clusterd::connections {
namespace {

std::set<Connection> const& connections_to(IpAddress const& address, ConnectionsByAddress const& all) {
    static std::set<Connection> const none;
    auto const found = all.find(address);
    return found == all.end() ? none : found->second;
}

std::vector<Connection> only_in(std::set<Connection> const& these, std::set<Connection> const& others) {
    std::vector<Connection> difference;
    std::ranges::set_difference(these, others, std::back_inserter(difference));
    return difference;
}

// Shortens `changes` to the budget and reduces the budget. Returns false if something was cut off.
bool fit_into(std::size_t& budget, std::vector<Connection>& changes) {
    bool const fits = changes.size() <= budget;
    if (!fits) changes.resize(budget);
    budget -= changes.size();
    return fits;
}

}  // namespace

void SentLists::begin(IpAddress const& address) {
    lists_[address] = {};
}

void SentLists::begin_all_again() {
    for (auto& [address, list] : lists_) list = {};
}

std::size_t SentLists::room() const {
    std::size_t used = 0;
    for (auto const& [address, list] : lists_) used += list.connections.size();
    return most_connections - used;
}

// New connections go first: a missing entry leaves a client waiting, while an outdated entry costs only a packet.
SentLists::Updates SentLists::follow(ConnectionsByAddress const& current) {
    Updates result;
    std::size_t budget = most_connections_per_update;
    std::size_t space = room();
    for (auto& [address, list] : lists_) {
        std::vector<Connection> added = only_in(connections_to(address, current), list.connections);
        added.resize(std::min(added.size(), space));
        result.complete &= fit_into(budget, added);
        space -= added.size();
        list.connections.insert(added.begin(), added.end());
        if (!std::exchange(list.announced, true))
            result.updates.push_back({address, ListUpdate::Kind::replace, std::move(added)});
        else if (!added.empty())
            result.updates.push_back({address, ListUpdate::Kind::add, std::move(added)});
    }
    for (auto& [address, list] : lists_) {
        std::vector<Connection> removed = only_in(list.connections, connections_to(address, current));
        result.complete &= fit_into(budget, removed);
        if (removed.empty()) continue;
        if (space == 0) result.complete = false;  // Connections that did not fit before fit now.
        for (Connection const& connection : removed) list.connections.erase(connection);
        result.updates.push_back({address, ListUpdate::Kind::remove, std::move(removed)});
    }
    return result;
}

std::vector<ListUpdate> SentLists::end(IpAddress const& address, ConnectionsByAddress const& current) {
    auto const list = lists_.find(address);
    if (list == lists_.end()) return {};
    std::vector<Connection> added = only_in(connections_to(address, current), list->second.connections);
    added.resize(std::min({added.size(), room(), most_connections_per_update}));
    lists_.erase(list);
    if (added.empty()) return {};
    return {{address, ListUpdate::Kind::add, std::move(added)}};
}

void ReceivedLists::apply(ListUpdate const& update) {
    std::set<Connection>& list = lists_[update.address];
    if (update.kind == ListUpdate::Kind::remove) {
        for (Connection const& connection : update.connections) list.erase(connection);
        return;
    }
    if (update.kind == ListUpdate::Kind::replace) list.clear();
    std::size_t const fitting = std::min(update.connections.size(), most_connections - size());
    list.insert(update.connections.begin(), update.connections.begin() + static_cast<std::ptrdiff_t>(fitting));
}

std::size_t ReceivedLists::size() const {
    std::size_t used = 0;
    for (auto const& [address, connections] : lists_) used += connections.size();
    return used;
}

std::vector<Connection> ReceivedLists::of(IpAddress const& address) const {
    std::set<Connection> const& list = connections_to(address, lists_);
    return {list.begin(), list.end()};
}

}  // namespace clusterd::connections
