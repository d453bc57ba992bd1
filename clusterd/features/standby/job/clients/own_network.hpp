// Examines this node's links and its way to the clients.
#pragma once

#include "clusterd/features/standby/model/messages/client_survey.hpp"
#include "clusterd/platform/net/netlink.hpp"

namespace clusterd::clients {

class OwnAddresses {
public:
    explicit OwnAddresses(std::vector<std::string> const& floating);  // Throws if the kernel does not list the addresses.

    std::optional<net::AddressOnLink> find(std::string const& address) const;
    // The address, not a floating one, in whose subnet `address` lies.
    std::optional<net::AddressOnLink> beside(std::string const& address) const;
    bool has_no_carrier_beside(std::string const& address) const;
    std::vector<net::AddressOnLink> const& permanent() const { return permanent_; }

private:
    std::vector<net::AddressOnLink> all_, permanent_;
};

void examine_network(Network& network, OwnAddresses const& own);

}  // namespace clusterd::clients
