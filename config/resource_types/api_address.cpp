// The descriptor of the resource type <api-address>.
#include "config/common_attributes.hpp"
#include "config/text/values.hpp"
#include "config/types.hpp"
#include "config/validation.hpp"

namespace clusterd {
namespace {

void validate_api_address(ElementValidation const& element) {
    auto const address = parse_address(element.given.text("address"));
    if (!address) return;
    element.require_unique("address", "api-address " + format_address(*address), "the address " + format_address(*address));
}

}  // namespace

TypeInfo api_address_type() {
    std::vector<Attribute> attributes{
        {.name = "address",
         .kind = AttributeKind::address,
         .description = "the address that the provider moves; the commands get the address in the variable CLUSTERD_ADDRESS",
         .required = true},
        {.name = "assign",
         .kind = AttributeKind::command,
         .description =
             "the command that makes the provider send the address's traffic to this node, wherever the address was before",
         .required = true},
        {.name = "release",
         .kind = AttributeKind::command,
         .description = "the command that takes the address away from this node in a planned stop or move"},
        {.name = "status",
         .kind = AttributeKind::command,
         .description = "the command that queries the provider: exit status 0 means that this node has the address, 3 or 7 means "
                        "that it does not, and any other exit status means that the query failed"},
        {.name = "status-every",
         .kind = AttributeKind::duration,
         .description = "the interval between runs of the status command while the resource is online",
         .default_value = "30s",
         .min = "100ms",
         .max = "1d"},
        environment_attribute(),
        environment_file_attribute(),
        run_as_user_attribute(),
    };
    return {
        .name = "api-address",
        .description = "a floating IP address that the API of a cloud or hosting provider moves between the nodes",
        .attributes = std::move(attributes),
        .example = R"(<api-address name="public-ip" address="203.0.113.10" assign="/usr/local/bin/floating-ip assign" )"
                   R"(status="/usr/local/bin/floating-ip status" environment-file="/etc/clusterd/provider.env"/>)",
        .traits = {.leads_clients_here = true},
        .repairable = true,
        .needs_node_name = true,
        .validate = validate_api_address,
    };
}

}  // namespace clusterd
