// The descriptor of <health type="arp">.
#include "config/types.hpp"

namespace clusterd {

TypeInfo arp_check() {
    std::vector<Attribute> attributes{
        {.name = "address", .kind = AttributeKind::address, .description = "the address that must respond", .required = true},
        {.name = "interface",
         .kind = AttributeKind::interface,
         .description = "the interface on which the probe is sent",
         .required = true},
    };
    return {
        .name = "arp",
        .description = "probes an address with ARP (IPv6: neighbour discovery); useful for a gateway that ignores pings",
        .needs_root = true,
        .attributes = std::move(attributes),
        .example = R"(<health type="arp" address="10.0.0.254" interface="eth0" every="5s"/>)",

    };
}

}  // namespace clusterd
