// The descriptor of <health type="postgres">.
#include "config/common_attributes.hpp"
#include "config/types.hpp"
#include "config/validation.hpp"

namespace clusterd {

TypeInfo postgres_check() {
    std::vector<Attribute> attributes{
        server_address_attribute(),
        server_port_attribute("5432"),
        {.name = "user", .kind = AttributeKind::text, .description = "the user to log in as; without it, no query is run"},
        password_file_attribute(),
        {.name = "database",
         .kind = AttributeKind::text,
         .description = "the database to connect to; by default, the one named after the user; needs user"},
        {.name = "query", .kind = AttributeKind::text, .description = "the statement to run instead of SELECT 1; needs user"},
    };
    return {
        .name = "postgres",
        .description = "checks that a PostgreSQL server accepts clients, and runs a query if a user is given",
        .attributes = std::move(attributes),
        .example = R"(<health type="postgres" address="10.0.0.100" user="monitor" password-file="/etc/clusterd/secrets/pg" )"
                   R"(database="shop" every="2s"/>)",
        .agent_reads_start_period = true,
        .validate = validate_database_login,
    };
}

}  // namespace clusterd
