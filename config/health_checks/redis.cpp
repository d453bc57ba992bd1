// The descriptor of <health type="redis">.
#include "config/common_attributes.hpp"
#include "config/types.hpp"
#include "config/validation.hpp"

namespace clusterd {
namespace {

// A password without a user is that of the default user.
void validate_redis_check(ElementValidation const& element) {
    element.require_with("user", "password-file");
}

}  // namespace

TypeInfo redis_check() {
    std::vector<Attribute> attributes{
        server_address_attribute(),
        server_port_attribute("6379"),
        {.name = "user",
         .kind = AttributeKind::text,
         .description = "the user to log in as; requires the attribute 'password-file'"},
        password_file_attribute(),
        {.name = "role",
         .kind = AttributeKind::choice,
         .description = "the replication role that the server must have",
         .choices = {"master", "replica"}},
    };
    return {
        .name = "redis",
        .description = "sends PING to a Redis server, and can check the server's replication role",
        .attributes = std::move(attributes),
        .example = R"(<health type="redis" address="10.0.0.100" role="master"/>)",
        .agent_reads_start_period = true,
        .validate = validate_redis_check,
    };
}

}  // namespace clusterd
