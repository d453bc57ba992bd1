#include "config/resource_types/udp_ports.hpp"

#include "config/text/values.hpp"
#include "config/validation.hpp"

#include <algorithm>

namespace clusterd {
namespace {

constexpr std::size_t most_udp_ports = 64;

// Empty unless the text is a valid list.
std::set<int> parse_udp_ports(std::string text) {
    std::ranges::replace(text, ',', ' ');
    std::set<int> ports;
    for (std::string const& word : split_blanks(text)) {
        auto const port = parse_integer(word);
        if (!port || *port < 1 || *port > 65535) return {};
        ports.insert(static_cast<int>(*port));
    }
    return ports.size() <= most_udp_ports ? ports : std::set<int>();
}

}  // namespace

Attribute udp_ports_attribute() {
    return {.name = "udp-ports",
            .kind = AttributeKind::text,
            .description =
                "the server's UDP ports, such as 1812 1813; a reply from one of them gets the group's address as its source if "
                "the request was sent to that address",
            // No driver reads it, but the drivers that survive an upgrade in place have got it.
            .on_change = OnChange::adjust_driver};
}

void validate_udp_ports(ElementValidation const& element) {
    if (element.given.given("udp-ports") && parse_udp_ports(element.given.text("udp-ports")).empty())
        element.attribute_error("udp-ports", "write up to 64 port numbers from 1 to 65535, such as 1812 1813");
}

std::set<int> udp_ports_of(ResourceSpec const& resource) {
    auto const text = resource.attributes.find("udp-ports");
    return text == resource.attributes.end() ? std::set<int>() : parse_udp_ports(text->second);
}

}  // namespace clusterd
