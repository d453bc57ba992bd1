// The addresses that the nodes have apart from the cluster's. Each node sends its own to the peer, and `clusterctl apply` reads
// both lists to warn before a node's own address becomes a floating one.
#pragma once

#include "clusterd/core/model/result.hpp"

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

namespace clusterd {

struct NodeAddress {
    std::string node, interface;
    std::string address;  // with its prefix length
    bool operator==(NodeAddress const&) const = default;
};

inline constexpr std::size_t most_addresses_per_node = 1024;

std::string node_addresses_json(std::vector<NodeAddress> const& addresses);
// Accepts at most 8 MiB, and the addresses of two nodes.
Result<std::vector<NodeAddress>> parse_node_addresses(std::string_view text);

}  // namespace clusterd
