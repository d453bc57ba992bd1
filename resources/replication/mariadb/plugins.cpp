#include "resources/replication/mariadb/plugins.hpp"

namespace clusterd::mariadb {

std::set<std::string> follow_plugins(Session& primary, Session& replica, std::set<std::string> const& earlier, Instant deadline) {
    auto const wanted = primary.query("SELECT name, dl FROM mysql.plugin", deadline);
    if (!wanted) return earlier;
    auto const run = [&](std::string const& statement) { (void)replica.run({"SET sql_log_bin = 0", statement}, deadline); };
    std::set<std::string> names;
    for (Row const& plugin : *wanted) {
        names.insert(plugin.at("name"));
        run("INSTALL PLUGIN IF NOT EXISTS " + sql_identifier(plugin.at("name")) + " SONAME " + literal(plugin.at("dl")));
    }
    for (std::string const& name : earlier)
        if (!names.contains(name)) run("UNINSTALL PLUGIN IF EXISTS " + sql_identifier(name));
    return names;
}

}  // namespace clusterd::mariadb
