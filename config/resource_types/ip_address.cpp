// The descriptor of the resource type <ip-address>.
#include "config/attributes.hpp"
#include "config/parse.hpp"
#include "config/resource_types/address_lists.hpp"
#include "config/text/interfaces.hpp"
#include "config/types.hpp"
#include "config/validation.hpp"

#include <algorithm>

namespace clusterd {
namespace {

void validate_address_label(ElementValidation const& element) {
    std::string const label = element.given.text("label");
    std::string plain = label;
    std::ranges::replace(plain, ':', '_');
    if (label.starts_with(':') && is_interface_name(element.given.text("interface"))) plain += element.given.text("interface");
    if (!is_interface_name(plain))
        element.attribute_error("label",
                                "a label has at most 15 characters, including the interface's name, and no spaces or '/'; "
                                "write a label such as eth0:web");
    auto const list = parse_address_list(element.given.text("address"));
    if (list && std::ranges::all_of(*list, [](ListedAddress const& listed) { return listed.prefix.address.v6; }))
        element.attribute_error("label", "only IPv4 addresses have labels; remove the attribute");
}

void validate_ip_address(ElementValidation const& element) {
    ElementAttributes const& given = element.given;
    if (given.given("label")) validate_address_label(element);
    if (!given.given("virtual-mac")) return;
    if (auto const mac = parse_virtual_mac(given.text("virtual-mac")); !mac)
        element.attribute_error("virtual-mac", quoted(given.text("virtual-mac")) + " " + mac.error());
    element.require_with("virtual-mac", "interface");
    if (given.yes("isolate"))
        element.attribute_error("isolate", "addresses with a virtual MAC address cannot be isolated; remove the attribute");
    if (given.given("label"))
        element.attribute_error("label", "an address with a virtual MAC address is on an interface of its own; remove the label");
}

// The address firewall has one entry for each virtual MAC address, and the macvlan interface is named after the last two bytes.
void validate_virtual_macs(Spec& spec, Validation& file) {
    std::map<std::string, std::string> group_of_mac;
    std::map<std::string, std::string> mac_of_macvlan;
    for (GroupSpec const& group : spec.groups) {
        for (ResourceSpec const& resource : group.resources) {
            Attributes const attributes(resource.attributes);
            auto const mac = parse_virtual_mac(attributes.text("virtual-mac"));
            if (!mac || resource.attributes.contains("part-of")) continue;
            if (std::string const& owner = group_of_mac.emplace(*mac, group.name).first->second; owner != group.name)
                file.error(resource, "the virtual MAC address " + *mac + " is already used by group " + quoted(owner) +
                                         "; give each group its own virtual MAC address");
            std::string const macvlan = attributes.text("interface") + " " + mac->substr(12);
            if (std::string const& other = mac_of_macvlan.emplace(macvlan, *mac).first->second; other != *mac)
                file.error(resource, "the virtual MAC addresses " + *mac + " and " + other +
                                         " are on the same interface, so they must differ in the last two bytes");
        }
    }
}

}  // namespace

TypeInfo ip_address_type() {
    std::vector<Attribute> attributes{
        {.name = "address",
         .kind = AttributeKind::address_prefix,
         .description = "the virtual IP address; write NODE=ADDRESS for each node if the nodes are in different subnets",
         .required = true,
         .max = "256"},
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
        {.name = "reset-connections",
         .kind = AttributeKind::yes_no,
         .description = "whether the new owner resets the clients' open TCP connections after a move or failover",
         .default_value = "yes"},
        {.name = "label",
         .kind = AttributeKind::text,
         .description = "the label (alias) of the IPv4 addresses, such as eth0:web; a label such as :web is appended to the "
                        "interface's name"},
        {.name = "virtual-mac",
         .kind = AttributeKind::text,
         .description = "a MAC address that moves with the IP address, such as 00:00:5e:00:01:33; by default, the owner responds "
                        "with the MAC address of its interface"},
    };
    return {
        .name = "ip-address",
        .description = "a virtual IP address (IPv4 or IPv6) that moves with its group",
        .needs_root = true,
        .attributes = std::move(attributes),
        .example = R"(<ip-address name="web-ip" address="10.0.0.100/24" interface="eth0"/>)",
        .traits = {.floating_address = true, .leads_clients_here = true, .may_freeze = true},
        .repairable = true,
        .may_differ_per_node = true,
        .max_per_node = config_max_addresses,
        .stop_is_verifiable = [](ResourceSpec const&) { return true; },
        .validate = validate_ip_address,
        .validate_file = validate_virtual_macs,
    };
}

}  // namespace clusterd
