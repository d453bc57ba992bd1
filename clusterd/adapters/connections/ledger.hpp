// The two sides of the replicated list of connections. Neither class does any I/O.
#pragma once

#include "clusterd/adapters/connections/connection_list.hpp"

#include <map>
#include <set>

namespace clusterd::connections {

// The limit applies to all addresses of a node together. Further connections are not reset after a failover.
inline constexpr std::size_t most_connections = 50'000;

using ConnectionsByAddress = std::map<IpAddress, std::set<Connection>>;

// What the peer has been told about the addresses that are online on this node.
class SentLists {
public:
    struct Updates {
        std::vector<ListUpdate> updates;
        bool complete = true;  // If it is false, the peer's lists are still behind, and another round is needed.
    };

    // The next update for this address starts a new list.
    void begin(IpAddress const& address);
    void begin_all_again();

    // One round: at most most_connections_per_update changes that bring the peer's lists closer to `current`.
    Updates follow(ConnectionsByAddress const& current);

    // The address has left this node. Returns the connections that the peer does not know yet. Nothing is removed, because a
    // client cannot have learned that its connection was closed after the address had gone.
    std::vector<ListUpdate> end(IpAddress const& address, ConnectionsByAddress const& current);

private:
    struct List {
        bool announced = false;
        std::set<Connection> connections;
    };
    std::size_t room() const;

    std::map<IpAddress, List> lists_;
};

// The connections that clients had to the peer, which this node resets when it gets their address.
class ReceivedLists {
public:
    void apply(ListUpdate const& update);
    void forget(IpAddress const& address) { lists_.erase(address); }
    std::vector<Connection> of(IpAddress const& address) const;
    std::size_t size() const;

private:
    ConnectionsByAddress lists_;
};

}  // namespace clusterd::connections
