// See builder.hpp: the element <real-server>.
#include "config/builder/builder.hpp"
#include "config/resource_types/virtual_servers.hpp"

#include <algorithm>

namespace clusterd {
namespace {

void validate_real_server_check(ElementValidation const& element, ServerEndpoint const& server) {
    static std::map<std::string, std::vector<std::string>> const checks_by_attribute{
        {"path", {"http", "https"}}, {"status", {"http", "https"}}, {"body", {"http", "https"}},
        {"host", {"http", "https"}}, {"tls-verify", {"https"}},     {"dns-name", {"dns"}},
        {"record", {"dns"}},         {"command", {"command"}},      {"check-port", {"tcp", "http", "https", "dns"}}};
    ElementAttributes const& given = element.given;
    if (given.written("check") && !given.given("check")) return;
    std::string const check = given.text("check");
    for (auto const& [attribute, checks] : checks_by_attribute) {
        if (given.given(attribute) && std::ranges::find(checks, check) == checks.end())
            element.attribute_error(attribute, "the attribute has no effect with check=" + quoted(check) +
                                                   "; remove the attribute, or set check=" + quoted(checks.front()));
    }
    if (check == "dns" && !given.written("dns-name")) element.error("check=\"dns\" needs the attribute 'dns-name'");
    if (check == "https" && !given.written("tls-verify"))
        element.file.problems().newer_rule(
            given.line("check"), element.tag + R"(: check="https" needs the attribute 'tls-verify'; write "yes", with the )"
                                               R"(certificate's name in 'host', or "no" to accept any certificate)");
    if (check == "command" && !given.written("command")) element.error("check=\"command\" needs the attribute 'command'");
    if (check != "none" && check != "command" && server.port == 0 && !given.written("check-port"))
        element.error("the check has no port to connect to; add the attribute 'check-port'");
    if (given.given("path") && !parse_url("http://host" + given.text("path")))
        element.attribute_error("path", "the value is not valid in a URL; write a space as %20");
}

}  // namespace

void SpecBuilder::real_server(Element const& source, ResourceSpec& of) {
    auto const& rows = element("real-server").attributes;
    ElementAttributes const given(source, {&rows}, problems_);
    children(source, {});
    ElementValidation const validation{given, of, "<real-server> of resource " + quoted(of.name), validation_};
    auto const address = parse_address(given.text("address"));
    if (!address || validation_.noted("real-server limit " + of.name)) return;
    auto const virtual_port = of.attributes.contains("port") ? *parse_integer(of.attributes.at("port")) : 0;
    ServerEndpoint const server{*address, static_cast<std::uint16_t>(given.integer("port", virtual_port))};
    validate_real_server_check(validation, server);
    validation.require_unique("address", real_server_attribute(server, of.name),
                              "the real server " + format_server_endpoint(server));
    for (auto const& [name, value] : given.of(rows))
        if (name != "address" && name != "port") of.attributes[real_server_attribute(server, name)] = value;

    std::size_t bytes = 0;
    std::size_t servers = 0;
    for (auto const& [name, value] : of.attributes) {
        bytes += name.size() + value.size();
        if (name.ends_with(" weight")) ++servers;
    }
    if (servers <= config_max_real_servers && bytes <= config_max_real_server_bytes) return;
    validation_.note("real-server limit " + of.name);
    validation.error("too many real servers; the limit is " + std::to_string(config_max_real_servers) +
                     " per virtual server, with 128 KiB of attributes in total");
}

}  // namespace clusterd
