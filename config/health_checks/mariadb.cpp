// The descriptor of <health type="mariadb">.
#include "config/common_attributes.hpp"
#include "config/types.hpp"
#include "config/validation.hpp"

namespace clusterd {

TypeInfo mariadb_check() {
    std::vector<Attribute> attributes{
        server_address_attribute(),
        server_port_attribute("3306"),
        {.name = "user",
         .kind = AttributeKind::text,
         .description = "the account to log in with; if this attribute is not set, the check runs no query"},
        password_file_attribute(),
        {.name = "database",
         .kind = AttributeKind::text,
         .description = "the default database of the query; requires the attribute 'user'"},
        {.name = "query",
         .kind = AttributeKind::text,
         .description = "the SQL statement that the check runs instead of SELECT 1; requires the attribute 'user'"},
    };
    return {
        .name = "mariadb",
        .description = "checks that a MariaDB server accepts clients, and runs a query if the attribute 'user' is set",
        .attributes = std::move(attributes),
        .example = R"(<health type="mariadb" address="10.0.0.100" user="monitor" password-file="/etc/clusterd/secrets/db" )"
                   R"(every="2s"/>)",
        .validate = validate_database_login,
    };
}

}  // namespace clusterd
