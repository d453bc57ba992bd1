// Where a client of a group would ask. For what measures how long clients had no answer: the worker after each failover, and `clusterctl drill`.
#pragma once

#include "clusterd/core/model/spec.hpp"

#include <cstdint>
#include <optional>
#include <string>

namespace clusterd {

struct ClientAddress {
    std::string resource;  // whose check it is: who answers there
    std::string address;  // one of the group's own
    std::uint16_t port = 0;
    std::string held_by;  // the resource that has the address
    bool operator==(ClientAddress const&) const = default;
};

// What its checks ask, by http or tcp; none where no check asks at an address of the group.
// A group with an NFS grace period has none either, because a connection would not show when clients are served.
std::optional<ClientAddress> client_address(GroupSpec const& group);

}  // namespace clusterd
