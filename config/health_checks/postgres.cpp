// The descriptor of <health type="postgres">.
#include "config/common_attributes.hpp"
#include "config/types.hpp"
#include "config/validation.hpp"

namespace clusterd {

TypeInfo postgres_check() {
    std::vector<Attribute> attributes{
        server_address_attribute(),
        server_port_attribute("5432"),
        {.name = "user",
         .kind = AttributeKind::text,
         .description = "the user to log in as; if this attribute is not set, the check runs no query"},
        password_file_attribute(),
        {.name = "database",
         .kind = AttributeKind::text,
         .description =
             "the database to connect to; by default, the database with the same name as the user; requires the attribute 'user'"},
        {.name = "query",
         .kind = AttributeKind::text,
         .description = "the SQL statement that the check runs instead of SELECT 1; requires the attribute 'user'"},
    };
    return {
        .name = "postgres",
        .description = "checks that a PostgreSQL server accepts clients, and runs a query if the attribute 'user' is set",
        .attributes = std::move(attributes),
        .example = R"(<health type="postgres" address="10.0.0.100" user="monitor" password-file="/etc/clusterd/secrets/pg" )"
                   R"(database="shop" every="2s"/>)",
        .agent_reads_start_period = true,
        .validate = validate_database_login,
    };
}

}  // namespace clusterd
