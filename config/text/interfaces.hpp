// The attribute `interface`, which is one name for both nodes ("eth0") or a name for each node ("alpha=eth0 beta=ens18"), and the
// subnet arithmetic that finds an interface if the attribute is left out.
#pragma once

#include "config/text/values.hpp"

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace clusterd {

bool is_interface_name(std::string_view text);

struct NodeInterface {
    std::string node, interface;
};
// Empty unless the text is exactly two words of the form NODE=NAME. A single such word is an interface's name.
std::vector<NodeInterface> per_node_interfaces(std::string_view text);

// The name that the attribute gives the interface on this node. Empty if the attribute is empty.
std::string interface_on(std::string_view text, std::string_view node);

bool is_link_local(IpAddress const& address);  // fe80::/10
bool in_subnet(IpAddress const& address, IpPrefix const& subnet);

}  // namespace clusterd
