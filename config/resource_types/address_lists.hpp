// The attribute `address` of <ip-address>, which may list several addresses ("10.0.0.100/24 fd00::100/64") and may give each node
// its own ("alpha=192.0.2.10/24 beta=198.51.100.10/24"), and the attribute `virtual-mac`.
//
// The builder makes one resource of each address (builder_addresses.cpp). In a Spec, the attribute is therefore either one address,
// or one NODE=ADDRESS for each node. The worker gives a driver only this node's address.
#pragma once

#include "config/text/values.hpp"

#include <string>
#include <string_view>
#include <vector>

namespace clusterd {

struct ListedAddress {
    std::string node;  // Empty if the address is for both nodes.
    std::string text;  // "10.0.0.100/24"
    IpPrefix prefix;
};
Result<std::vector<ListedAddress>> parse_address_list(std::string_view text);

// The words of the list that apply to this node, without NODE=.
std::string addresses_on(std::string_view text, std::string_view node);
// "alpha=192.0.2.10/24 10.0.0.1/8" becomes "alpha=192.0.2.10 10.0.0.1".
std::string without_prefix_lengths(std::string_view text);

// A unicast MAC address. The result is in small letters.
Result<std::string> parse_virtual_mac(std::string_view text);

}  // namespace clusterd
