#include "resources/replication/mariadb/parts.hpp"

#include "resources/replication/setting_digests.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>

namespace clusterd::mariadb {
namespace {

// Each server maintains these tables of the database `mysql` for itself.
constexpr char const* local_system_tables =
    "'^(gtid_slave_pos.*|(innodb_)?(table|index|column)_stats|(general|slow)_log|help_.*|transaction_registry|plugin|servers|user)$"
    "'";

// Each server's installation or mariadb-upgrade creates these routines, with that server's version and collation.
constexpr char const* without_shipped_routines =
    " WHERE db <> 'sys' AND NOT (db = 'mysql' AND name IN ('AddGeometryColumn', 'DropGeometryColumn'))";

bool is_one_of(std::string const& word, std::initializer_list<std::string_view> words) {
    return std::find(words.begin(), words.end(), word) != words.end();
}

std::string text_of_rows(Rows const& rows) {
    std::string text;
    for (Row const& row : rows)
        for (auto const& [name, value] : row) text += fmt::format("{}:{}", value.size(), value);
    return text;
}

// A rollback advances the counter only on the primary, and a rebuild puts all tables into the data directory.
std::string without_local_options(std::string text) {
    for (auto const& [option, ending] : {std::pair<std::string_view, char>{" AUTO_INCREMENT=", ' '}, {" DATA DIRECTORY='", '\''}}) {
        std::size_t const begin = text.find(option, text.find("\n)"));
        if (begin == std::string::npos) continue;
        std::size_t const end = std::min(text.find(ending, begin + option.size()), text.size());
        text.erase(begin, end - begin + (ending == ' ' ? 0 : 1));
    }
    return text;
}

// An expression whose bytes determine the stored value, or nothing for a column that may differ between equal copies.
std::string exact_value(Part const& part, Row& column) {
    std::string name = sql_identifier(column["name"]);
    if (part.database == "mysql") {
        if (is_one_of(column["name"], {"Timestamp", "created", "modified", "last_executed", "status", "originator"})) return {};
        if (column["name"] == "Grantor") return {};  // A replica does not know the host from which the grantor has connected.
        if (part.table == "global_priv" && column["name"] == "Priv")
            return "JSON_REMOVE(Priv, '$.version_id', '$.password_last_changed')";
    }
    bool const is_transaction_id = column["type"] == "bigint" && is_one_of(column["generation"], {"ROW START", "ROW END"});
    if (is_transaction_id || column["extra"].starts_with("VIRTUAL")) return {};
    if (is_one_of(column["type"], {"float", "double"})) return "CAST(" + name + " AS DOUBLE)";
    if (is_one_of(column["type"], {"enum", "set"})) return "CAST(" + name + " AS UNSIGNED)";
    return name;
}

std::string condition_for(Part const& part, std::string_view database = "TABLE_SCHEMA", std::string_view table = "TABLE_NAME") {
    return fmt::format(" WHERE {} = {} AND {} = {}", database, literal(part.database), table, literal(part.table));
}

// Each value is hashed by itself, because a longer string than max_allowed_packet would become NULL.
Result<std::string> query_for_rows(Session& session, Part const& part, bool versioned) {
    auto columns = session.query(
        "SELECT COLUMN_NAME AS name, DATA_TYPE AS type, EXTRA AS extra, GENERATION_EXPRESSION AS generation "
        "FROM information_schema.COLUMNS" +
            condition_for(part) + " ORDER BY ORDINAL_POSITION",
        forever);
    if (!columns) return columns.failure();
    std::string values = "''";
    bool hides_period = versioned;
    for (Row& column : *columns) {
        hides_period = hides_period && column["generation"] != "ROW START";
        if (std::string const value = exact_value(part, column); !value.empty()) values += ", IFNULL(SHA1(" + value + "), '-')";
    }
    if (hides_period) values += ", ROW_START, ROW_END";
    bool const has_routines = part.database == "mysql" && part.table == "proc";
    return fmt::format("SELECT COUNT(*) AS n, SUM(CAST(CONV(LEFT(SHA1(CONCAT({})), 16), 16, 10) AS UNSIGNED)) AS total FROM {}{}{}",
                       values, part.sql_name(), versioned ? " FOR SYSTEM_TIME ALL" : "",
                       has_routines ? without_shipped_routines : "");
}

Result<PartDefinition> define_by_query(Session& session, std::string const& query) {
    auto const rows = session.query(query, forever);
    if (!rows) return rows.failure();
    return PartDefinition{rows->empty() ? "" : short_digest(text_of_rows(*rows)), {}, true};
}

Result<PartDefinition> define_table(Session& session, Part const& part, std::string const& type, std::string const& engine) {
    PartDefinition definition{{}, {}, true};
    if (!is_one_of(engine, {"BLACKHOLE", "CONNECT", "FEDERATED", "MRG_MyISAM", "OQGRAPH", "S3", "SPHINX", "SPIDER"})) {
        // With other engines, this would wait for a statement whose commit is paused.
        auto const held = engine == "InnoDB" ? session.run({"SELECT 1 FROM " + part.sql_name() + " LIMIT 0"}, forever) : Done{};
        if (!held) return held.failure();
        auto const query = query_for_rows(session, part, type == "SYSTEM VERSIONED");
        if (!query) return query.failure();
        definition = {{}, *query, engine == "InnoDB" && type != "SEQUENCE"};
    }
    auto created = session.first_row("SHOW CREATE TABLE " + part.sql_name(), forever);
    if (!created) return created.failure();
    auto const triggers = session.query(
        "SELECT TRIGGER_NAME, EVENT_MANIPULATION, ACTION_ORDER, ACTION_TIMING, TRIM(ACTION_STATEMENT), SQL_MODE, DEFINER "
        "FROM information_schema.TRIGGERS" +
            condition_for(part, "EVENT_OBJECT_SCHEMA", "EVENT_OBJECT_TABLE") + " ORDER BY BINARY TRIGGER_NAME",
        forever);
    if (!triggers) return triggers.failure();
    definition.digest = short_digest(without_local_options((*created)["Create Table"]) + text_of_rows(*triggers));
    return definition;
}

}  // namespace

std::string Part::sql_name() const {
    return sql_identifier(database) + (table.empty() ? "" : "." + sql_identifier(table));
}

Result<std::set<Part>> list_parts(Session& session) {
    constexpr char const* skipped = "'information_schema', 'performance_schema', 'sys'";
    auto rows = session.query(
        fmt::format("SELECT SCHEMA_NAME AS db, '' AS name FROM information_schema.SCHEMATA "
                    "WHERE BINARY SCHEMA_NAME NOT IN ({0}, 'mysql') AND SCHEMA_NAME NOT LIKE '#mysql50#%' UNION ALL "
                    "SELECT TABLE_SCHEMA, TABLE_NAME FROM information_schema.TABLES "
                    "WHERE BINARY TABLE_SCHEMA NOT IN ({0}) AND NOT (BINARY TABLE_SCHEMA = 'mysql' AND TABLE_NAME REGEXP {1})",
                    skipped, local_system_tables),
        forever);
    if (!rows) return rows.failure();
    std::set<Part> parts;
    for (Row& row : *rows) parts.insert({row["db"], row["name"]});
    return parts;
}

Result<std::set<Part>> list_innodb_tables(Session& session) {
    auto rows = session.query(
        "SELECT TABLE_SCHEMA AS db, TABLE_NAME AS name FROM information_schema.TABLES "
        "WHERE BINARY TABLE_SCHEMA NOT IN ('information_schema', 'performance_schema', 'sys') AND ENGINE = 'InnoDB'",
        forever);
    if (!rows) return rows.failure();
    std::set<Part> parts;
    for (Row& row : *rows) parts.insert({row["db"], row["name"]});
    return parts;
}

Result<PartDefinition> define_part(Session& session, Part const& part) {
    if (part.table.empty())
        return define_by_query(session,
                               "SELECT DEFAULT_COLLATION_NAME, SCHEMA_COMMENT FROM information_schema.SCHEMATA "
                               "WHERE SCHEMA_NAME = " +
                                   literal(part.database));
    auto table = session.first_row("SELECT TABLE_TYPE, ENGINE FROM information_schema.TABLES" + condition_for(part), forever);
    if (!table) return table.failure();
    if (table->empty()) return PartDefinition{{}, {}, true};
    // A restart empties such a table, and opening it would then write to the binary log.
    if ((*table)["ENGINE"] == "MEMORY")
        return define_by_query(session,
                               "SELECT COLUMN_NAME, COLUMN_TYPE, COLLATION_NAME, IS_NULLABLE, COLUMN_KEY "
                               "FROM information_schema.COLUMNS" +
                                   condition_for(part) + " ORDER BY ORDINAL_POSITION");
    if ((*table)["TABLE_TYPE"] != "VIEW") return define_table(session, part, (*table)["TABLE_TYPE"], (*table)["ENGINE"]);
    return define_by_query(session,
                           "SELECT VIEW_DEFINITION, CHECK_OPTION, DEFINER, SECURITY_TYPE, ALGORITHM "
                           "FROM information_schema.VIEWS" +
                               condition_for(part));
}

Result<std::string> digest_part(Session& session, PartDefinition const& definition) {
    if (definition.rows_query.empty()) return definition.digest;
    auto const rows = session.query(definition.rows_query, forever);
    if (!rows) return rows.failure();
    return short_digest(definition.digest + text_of_rows(*rows));
}

}  // namespace clusterd::mariadb
