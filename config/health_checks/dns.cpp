// The descriptor of <health type="dns">.
#include "config/common_attributes.hpp"
#include "config/types.hpp"

namespace clusterd {

TypeInfo dns_check() {
    std::vector<Attribute> attributes{
        server_address_attribute(),
        server_port_attribute("53"),
        {.name = "name", .kind = AttributeKind::text, .description = "the name to look up", .required = true},
        {.name = "record",
         .kind = AttributeKind::choice,
         .description = "the record type",
         .default_value = "A",
         .choices = {"A", "AAAA"}},
        {.name = "answer",
         .kind = AttributeKind::address,
         .description = "an address that the response must contain; by default, any address is accepted"},
    };
    return {
        .name = "dns",
        .description = "queries a DNS server for a name",
        .attributes = std::move(attributes),
        .example = R"(<health type="dns" address="10.0.0.100" name="www.example.com" answer="10.0.0.80"/>)",

    };
}

}  // namespace clusterd
