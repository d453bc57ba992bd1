// The descriptor of <health type="mariadb">.
#include "config/common_attributes.hpp"
#include "config/types.hpp"
#include "config/validation.hpp"

namespace clusterd {

TypeInfo mariadb_check() {
    std::vector<Attribute> attributes{
        server_address_attribute(),
        server_port_attribute("3306"),
        {.name = "user", .kind = AttributeKind::text, .description = "the account to log in with; without it, no query is run"},
        password_file_attribute(),
        {.name = "database", .kind = AttributeKind::text, .description = "the default database of the query; needs user"},
        {.name = "query", .kind = AttributeKind::text, .description = "the statement to run instead of SELECT 1; needs user"},
    };
    return {
        .name = "mariadb",
        .description = "checks that a MariaDB server accepts clients, and runs a query if a user is given",
        .attributes = std::move(attributes),
        .example = R"(<health type="mariadb" address="10.0.0.100" user="monitor" password-file="/etc/clusterd/secrets/db" )"
                   R"(every="2s"/>)",
        .validate = validate_database_login,
    };
}

}  // namespace clusterd
