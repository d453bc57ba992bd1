// The kernel's part in finishing connections: the sets of adapters/gate/relay_rules.hpp, the local routes and the held SYNs.
// All functions block, so one thread beside the loop owns the object.
#pragma once

#include "clusterd/adapters/connections/held_syns.hpp"
#include "clusterd/adapters/connections/socket_table.hpp"
#include "clusterd/adapters/gate/netlink.hpp"
#include "clusterd/adapters/gate/relay_rules.hpp"

#include <array>
#include <map>
#include <set>
#include <utility>

namespace clusterd::finishing {

using Addresses = std::set<IpAddress>;

class Relay {
public:
    explicit Relay(std::string table) : table_(std::move(table)) {}
    ~Relay();
    Relay(Relay const&) = delete;
    Relay& operator=(Relay const&) = delete;

    // Without paths, the tables are removed.
    Result<Done> configure(std::vector<gate::RelayPath> paths);

    // The old owner holds new connections back, and keeps those in the result alive without the addresses.
    Result<connections::OpenSockets> leave(Addresses const& addresses, Duration limit);
    void release_syns(IpAddress const& address);
    Result<std::size_t> count_open(Addresses const& addresses);  // It fails if another program has removed the rules.
    void accept_again(IpAddress const& address);
    std::size_t end_leaving(Addresses const& addresses);  // Returns how many connections it has reset.

    // The new owner.
    Result<Done> pass_on(connections::ConnectionsByAddress const& lists, Duration limit);
    void end_passing_on(IpAddress const& address);

private:
    struct Move {
        gate::RelayPath path;
        Duration limit{};
        bool holding = false, leaving = false, passing_on = false;
        bool is_active() const { return holding || leaving || passing_on; }
    };
    Result<Done> install();
    std::array<int, 3> count_rules();
    Result<Done> prepare(IpAddress const& address, Duration limit);
    Result<Done> set(IpAddress const& address, bool Move::* state, bool value);
    Result<Done> fill(std::string const& name, std::set<connections::Connection> const& list);
    Result<connections::OpenSockets> scan(Addresses const& addresses) const;

    std::string table_;
    std::vector<gate::RelayPath> paths_;
    std::optional<std::array<int, 3>> installed_rules_;  // It is absent unless the rules for paths_ were installed.
    std::map<IpAddress, Move> moves_;
    Addresses routed_;
    std::optional<gate::Netlink> nftables_;
    connections::HeldSyns syns_;
};

}  // namespace clusterd::finishing
