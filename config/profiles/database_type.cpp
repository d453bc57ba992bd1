#include "config/profiles/database_type.hpp"

namespace clusterd {

std::string database_type_of(std::string_view name) {
    if (name.ends_with(".service")) name.remove_suffix(8);
    name = name.substr(0, name.find('@'));
    if (name == "postgres" || name == "postgresql") return "postgres";
    if (name == "mariadb" || name == "mysql" || name == "mysqld") return "mariadb";
    return name == "redis" || name == "redis-server" || name == "valkey" || name == "valkey-server" ? "redis" : "";
}

}  // namespace clusterd
