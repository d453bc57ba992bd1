// The descriptor of the resource type <network-name>.
#include "clusterd/core/model/names.hpp"
#include "config/resource_types/address_lists.hpp"
#include "config/text/values.hpp"
#include "config/types.hpp"
#include "config/validation.hpp"

#include <boost/algorithm/string/case_conv.hpp>
#include <locale>

namespace clusterd {
namespace {

void validate_dns_name(ResourceSpec const& resource, Validation& file) {
    auto const lower = [](std::string const& text) { return boost::to_lower_copy(text, std::locale::classic()); };
    std::string const name = lower(*parse_dns_name(resource.attributes.at("dns-name")));
    file.require_unique("dns-name " + name, "the name " + name, {tag_of(resource), resource.line});
    if (!resource.attributes.contains("zone")) return;
    std::string const zone = *parse_dns_zone(resource.attributes.at("zone"));
    if (name != zone && !name.ends_with("." + lower(zone))) file.error(resource, "the name " + name + " isn't in zone " + zone);
}

void validate_update_signature(ElementValidation const& element) {
    if (element.given.written("key-file") == element.given.written("gss-keytab"))
        element.error("set exactly one of the attributes 'key-file' (TSIG) and 'gss-keytab' (GSS-TSIG, for Active Directory)");
    element.require_with("gss-keytab", "gss-principal");
    element.require_with("gss-principal", "gss-keytab");
}

// The addresses, separated by spaces, of the ip-address resources that the name depends on.
std::string addresses_below_name(GroupSpec const& group, ResourceSpec const& name) {
    std::string addresses;
    auto const needed = with_dependencies(group, name.name);
    for (ResourceSpec const& other : group.resources) {
        if (!other.traits.floating_address || !needed.contains(other.name) || !other.attributes.contains("address")) continue;
        std::string const& address = other.attributes.at("address");
        addresses += (addresses.empty() ? "" : " ") + without_prefix_lengths(address);
    }
    return addresses;
}

// This also fills in the attribute `address` if the file leaves it out.
void validate_network_names(Spec& spec, Validation& file) {
    for (GroupSpec& group : spec.groups) {
        for (ResourceSpec& resource : group.resources) {
            if (resource.type != "network-name" || !resource.attributes.contains("dns-name")) continue;
            validate_dns_name(resource, file);
            if (resource.attributes.contains("address")) continue;
            std::string const addresses = addresses_below_name(group, resource);
            if (addresses.empty())
                file.error(resource,
                           "the DNS name has no address to point to; make the resource depend on an <ip-address> in the same "
                           "group, or add address=\"...\"");
            else
                resource.attributes["address"] = addresses;
        }
    }
}

}  // namespace

TypeInfo network_name_type() {
    std::vector<Attribute> attributes{
        {.name = "dns-name", .kind = AttributeKind::dns_name, .description = "the DNS name to register", .required = true},
        {.name = "zone",
         .kind = AttributeKind::dns_zone,
         .description = "the DNS zone that contains the name; by default, clusterd queries the DNS server for the zone"},
        {.name = "server",
         .kind = AttributeKind::address,
         .description = "the zone's primary DNS server, which accepts the updates",
         .required = true},
        {.name = "port",
         .kind = AttributeKind::integer,
         .description = "the DNS server's port",
         .default_value = "53",
         .min = "1",
         .max = "65535"},
        {.name = "address",
         .kind = AttributeKind::addresses,
         .description = "the addresses that the name points to; by default, the addresses of the ip-address resources that this "
                        "resource depends on"},
        {.name = "ttl",
         .kind = AttributeKind::duration,
         .description = "how long resolvers may cache the records, in whole seconds",
         .default_value = "1min",
         .min = "1s",
         .max = "1d"},
        {.name = "key-file",
         .kind = AttributeKind::path,
         .description = "a file, as written by tsig-keygen, with the TSIG key that signs the updates; the file must exist on both "
                        "nodes and be owned by root with mode 0600. Set either this attribute or 'gss-keytab'",
         .secret_file = true},
        {.name = "gss-keytab",
         .kind = AttributeKind::path,
         .description = "a Kerberos keytab with which the updates are signed (GSS-TSIG), as Active Directory requires; the file "
                        "must exist on both nodes and be owned by root with mode 0600",
         .secret_file = true},
        {.name = "gss-principal",
         .kind = AttributeKind::text,
         .description = "the account in the keytab, such as dns-web@AD.EXAMPLE.COM; both nodes use the same account"},
        {.name = "remove",
         .kind = AttributeKind::yes_no,
         .description = "whether the name is removed from DNS when the resource stops; records that someone else has changed are "
                        "never removed",
         .default_value = "yes"},
        {.name = "check-every",
         .kind = AttributeKind::duration,
         .description = "the interval between queries for the name while the resource is online",
         .default_value = "1min",
         .min = "1s",
         .max = "1d"},
    };
    return {
        .name = "network-name",
        .description = "a DNS name that points to the group's addresses while the resource is online",
        .attributes = std::move(attributes),
        .example = R"(<ip-address name="web-ip" address="10.0.0.100/24" interface="eth0"/>)"
                   "\n"
                   R"(<network-name name="web-name" dns-name="www.example.com" server="10.0.0.53" )"
                   R"(key-file="/etc/clusterd/dns.key" depends="web-ip"/>)",
        .traits = {.leads_clients_here = true, .may_freeze = true},
        .registers_name = true,
        .server_units = {"named.service"},
        .validate = validate_update_signature,
        .validate_file = validate_network_names,
    };
}

}  // namespace clusterd
