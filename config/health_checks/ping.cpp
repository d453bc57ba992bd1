// The descriptor of <health type="ping">.
#include "config/types.hpp"

namespace clusterd {

TypeInfo ping_check() {
    std::vector<Attribute> attributes{
        {.name = "address", .kind = AttributeKind::address, .description = "the address that must respond", .required = true},
    };
    return {
        .name = "ping",
        .description = "pings an address (ICMP echo), such as the gateway",
        .attributes = std::move(attributes),
        .example = R"(<health type="ping" address="10.0.0.254" every="5s"/>)",

    };
}

}  // namespace clusterd
