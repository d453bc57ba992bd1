// The descriptor of the resource type <ip-address>.
#include "config/parse.hpp"
#include "config/types.hpp"

namespace clusterd {

TypeInfo ip_address_type() {
    std::vector<Attribute> attributes{
        {.name = "address", .kind = AttributeKind::address_prefix, .description = "the virtual IP address", .required = true},
        {.name = "interface",
         .kind = AttributeKind::interface,
         .description =
             "the interface that gets the address; by default, the interface that already has an address in the same subnet"},
        {.name = "announce",
         .kind = AttributeKind::integer,
         .description = "the number of gratuitous ARP packets (IPv6: neighbour advertisements) to send after a start",
         .default_value = "5",
         .min = "1",
         .max = "100"},
        {.name = "probe-conflict",
         .kind = AttributeKind::yes_no,
         .description = "whether clusterd refuses to start the resource while another host uses the address",
         .default_value = "yes"},
    };
    return {
        .name = "ip-address",
        .description = "a virtual IP address (IPv4 or IPv6) that moves with its group",
        .needs_root = true,
        .attributes = std::move(attributes),
        .example = R"(<ip-address name="web-ip" address="10.0.0.100/24" interface="eth0"/>)",
        .traits = {.floating_address = true, .leads_clients_here = true},
        .repairable = true,
        .may_differ_per_node = true,
        .max_per_node = config_max_addresses,
    };
}

}  // namespace clusterd
