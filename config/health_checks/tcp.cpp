// The descriptor of <health type="tcp">.
#include "config/common_attributes.hpp"
#include "config/types.hpp"

namespace clusterd {
namespace {

std::optional<std::string> advise_on_tcp_check(HealthSpec const& check) {
    if (check.attributes.at("port") != "3306" || (!check.attributes.contains("send") && !check.attributes.contains("expect")))
        return std::nullopt;
    return "<health type=\"tcp\"> on port 3306 disconnects without logging in. MariaDB and MySQL count that as an error, and block "
           "the node's address after max_connect_errors (100) of them. Use <health type=\"mariadb\">";
}

}  // namespace

TypeInfo tcp_check() {
    std::vector<Attribute> attributes{
        server_address_attribute(),
        {.name = "port",
         .kind = AttributeKind::integer,
         .description = "the server's port",
         .required = true,
         .min = "1",
         .max = "65535"},
        {.name = "send", .kind = AttributeKind::escaped_text, .description = "text to send after connecting"},
        {.name = "expect", .kind = AttributeKind::escaped_text, .description = "text that the response must contain"},
    };
    return {
        .name = "tcp",
        .description = "connects to a TCP port, and can send text and check the response",
        .attributes = std::move(attributes),
        .example = R"(<health type="tcp" address="10.0.0.100" port="6379" send="PING\r\n" expect="+PONG"/>)",
        .advise_on_check = advise_on_tcp_check,
    };
}

}  // namespace clusterd
