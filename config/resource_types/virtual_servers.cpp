// See virtual_servers.hpp.
#include "config/resource_types/virtual_servers.hpp"

#include "config/attributes.hpp"

namespace clusterd {
namespace {

constexpr std::string_view real_server_prefix = "real-server ";

Attribute real_server_number(std::string_view name, std::string_view description, std::string_view default_value,
                             std::string_view min, std::string_view max) {
    return {.name = name,
            .kind = AttributeKind::integer,
            .description = description,
            .default_value = default_value,
            .min = min,
            .max = max};
}

Attribute real_server_duration(std::string_view name, std::string_view description, std::string_view default_value) {
    return {.name = name,
            .kind = AttributeKind::duration,
            .description = description,
            .default_value = default_value,
            .min = "100ms",
            .max = "1h"};
}

std::map<std::string, std::string> http_check_attributes(ServerEndpoint const& target, Attributes const& given) {
    std::string const host = given.text("host");
    std::string const authority = host.empty() ? format_server_endpoint(target) : host + ":" + std::to_string(target.port);
    std::map<std::string, std::string> attributes{{"url", given.text("check") + "://" + authority + given.text("path", "/")},
                                                  {"status", given.text("status", "200-299")},
                                                  {"method", "GET"},
                                                  {"tls-verify", given.text("tls-verify", "no")}};
    if (!host.empty()) attributes["connect"] = format_address(target.address);
    if (!given.text("body").empty()) attributes["body"] = given.text("body");
    return attributes;
}

}  // namespace

Result<ServerEndpoint> parse_server_endpoint(std::string_view text) {
    Error const invalid{"isn't an address with a port, such as 10.0.1.9:80 or [fd00::9]:80"};
    std::size_t const colon = text.rfind(':');
    if (colon == std::string_view::npos) return invalid;
    std::string_view const host = text.substr(0, colon);
    bool const has_brackets = host.starts_with('[') && host.ends_with(']');
    auto const address = parse_address(has_brackets ? host.substr(1, host.size() - 2) : host);
    auto const port = parse_integer(text.substr(colon + 1));
    if (!address || address->v6 != has_brackets || !port || *port < 0 || *port > UINT16_MAX) return invalid;
    return ServerEndpoint{*address, static_cast<std::uint16_t>(*port)};
}

std::string format_server_endpoint(ServerEndpoint const& endpoint) {
    std::string const address = format_address(endpoint.address);
    return (endpoint.address.v6 ? "[" + address + "]" : address) + ":" + std::to_string(endpoint.port);
}

std::string real_server_attribute(ServerEndpoint const& server, std::string_view attribute) {
    return std::string(real_server_prefix) + format_server_endpoint(server) + " " + std::string(attribute);
}

RealServers real_servers_of(ResourceSpec const& resource) {
    RealServers servers;
    for (auto const& [name, value] : resource.attributes) {
        if (!name.starts_with(real_server_prefix)) continue;
        auto const words = split_blanks(name);
        if (words.size() != 3) continue;
        if (auto const server = parse_server_endpoint(words[1])) servers[*server][words[2]] = value;
    }
    return servers;
}

std::optional<HealthSpec> real_server_check(ServerEndpoint const& server, std::map<std::string, std::string> const& attributes) {
    Attributes const given(attributes);
    HealthSpec check;
    check.type = given.text("check", "none");
    if (check.type == "none") return std::nullopt;
    check.every = given.duration("every", check.every);
    check.timeout = given.duration("timeout", check.timeout);
    check.failures = given.number("failures", check.failures);
    ServerEndpoint const target{server.address, static_cast<std::uint16_t>(given.number("check-port", server.port))};
    if (check.type == "command") {
        check.attributes = {{"command", given.text("command")}};
    } else if (check.type == "http" || check.type == "https") {
        check.type = "http";
        check.attributes = http_check_attributes(target, given);
    } else {
        check.attributes = {{"address", format_address(target.address)}, {"port", std::to_string(target.port)}};
        if (check.type == "dns") check.attributes.insert({{"name", given.text("dns-name")}, {"record", given.text("record", "A")}});
    }
    return check;
}

ElementInfo real_server_element() {
    using enum AttributeKind;
    return {
        "real-server",
        "<virtual-server>",
        "a server to which a virtual server forwards connections; at most 64 real servers are allowed in one virtual server",
        {{.name = "address", .kind = address, .description = "the real server's IP address", .required = true},
         real_server_number("port", "the real server's port; by default, the virtual server's port", "", "0", "65535"),
         real_server_number("weight", "the real server's share of new connections; 0 means no new connections", "1", "0", "65535"),
         {.name = "check",
          .kind = choice,
          .description = "how the real server is checked; with none, the real server always counts as up",
          .default_value = "none",
          .choices = {"none", "tcp", "http", "https", "dns", "command"}},
         real_server_number("check-port", "the port that the check connects to; by default, the real server's port", "", "1",
                            "65535"),
         {.name = "path", .kind = path, .description = "http and https: the path to request; by default /"},
         {.name = "status", .kind = status_range, .description = "http and https: the status that passes; by default 200-299"},
         {.name = "body", .kind = text, .description = "http and https: text that the response body must contain"},
         {.name = "host", .kind = dns_zone, .description = "http and https: the host name to send (virtual host)"},
         {.name = "tls-verify", .kind = yes_no, .description = "https: whether the certificate must be valid; it is required"},
         {.name = "dns-name", .kind = dns_zone, .description = "dns: the name to look up"},
         {.name = "record", .kind = choice, .description = "dns: the record type; by default A", .choices = {"A", "AAAA"}},
         {.name = "command", .kind = command, .description = "command: the program and its arguments; exit status 0 passes"},
         real_server_duration("every", "the interval between checks", "1s"),
         real_server_duration("timeout", "the time limit for one check; a check that takes longer fails", "1s"),
         real_server_number("failures", "the real server is down after this many failed checks in a row", "2", "1", "1000"),
         {.name = "on-failure",
          .kind = choice,
          .description = "remove: a real server that is down leaves the table; drain: the real server gets the weight 0, so "
                         "established connections continue",
          .default_value = "remove",
          .choices = {"remove", "drain"}}}};
}

}  // namespace clusterd
