#include "resources/replication/mariadb/damage_search.hpp"

#include "clusterd/platform/os/clock.hpp"
#include "resources/replication/mariadb/parts.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

namespace clusterd::mariadb {
namespace {

constexpr Duration table_reading_timeout = std::chrono::seconds(8);

// Only the names are selected, so the server opens no table.
constexpr std::string_view named_tables_query = R"(
    SELECT * FROM (SELECT TABLE_SCHEMA AS db, TABLE_NAME AS name, CAST(CONVERT(TABLE_SCHEMA USING filename) AS BINARY) AS folder,
                          CAST(CONVERT(TABLE_NAME USING filename) AS BINARY) AS file FROM information_schema.TABLES) t
    WHERE db NOT IN ('information_schema', 'performance_schema', 'sys') AND folder IN ('{0}') AND file IN ('{0}') LIMIT 20)";

Result<Rows> ask_about_table(Session& server, std::string const& statement) {
    return server.query(statement, boot_now() + table_reading_timeout);
}

// A table that the server cannot open has no engine. Views and tables whose rows are elsewhere count as read.
Result<Done> read_whole_table(Session& server, Part const& table) {
    std::string const named = fmt::format("TABLE_SCHEMA = {} AND TABLE_NAME = {}", literal(table.database), literal(table.table));
    auto read = ask_about_table(server, "SELECT 1 FROM information_schema.TABLES WHERE " + named +
                                            " AND TABLE_TYPE <> 'VIEW' AND IFNULL(ENGINE, '') IN ('', 'InnoDB', 'Aria', 'MyISAM')");
    if (!read) return read.failure();
    if (read->empty()) return Done{};
    auto const indexes = ask_about_table(server,
                                         "SELECT INDEX_NAME AS name, COLUMN_NAME AS first FROM information_schema.STATISTICS "
                                         "WHERE INDEX_TYPE = 'BTREE' AND SEQ_IN_INDEX = 1 AND SUB_PART IS NULL AND " +
                                             named);
    // New rows usually go to the end of an index, which the scan of a large table does not reach in time.
    std::vector<std::string> statements;
    for (Row const& index : indexes ? *indexes : Rows{})
        statements.push_back(fmt::format("SELECT 1 FROM {} FORCE INDEX ({}) ORDER BY {} DESC LIMIT 100000", table.sql_name(),
                                         sql_identifier(index.at("name")), sql_identifier(index.at("first"))));
    statements.push_back("SELECT 1 FROM " + table.sql_name() + " USE INDEX () WHERE RAND() < 0");
    for (std::string const& statement : statements) {
        read = ask_about_table(server, "SELECT COUNT(*) FROM (" + statement + ") t");
        if (!read && !server.was_interrupted()) return read.failure();
    }
    return Done{};
}

}  // namespace

DamageFinding search_for_damage(Settings const& settings, Clues const& clues) {
    using Verdict = DamageFinding::Verdict;
    Session server;
    if (!server.open(settings.local_login()) || !ask_about_table(server, "SET lock_wait_timeout = 1, max_statement_time = 5"))
        return {};
    auto tables = ask_about_table(server, fmt::format(named_tables_query, fmt::format("{}", fmt::join(clues, "','"))));
    if (!tables) return {};
    Verdict verdict = tables->empty() ? Verdict::nothing_named : Verdict::sound;
    for (Row& row : *tables) {
        Part const table{.database = row["db"], .table = row["name"]};
        auto const read = read_whole_table(server, table);
        if (read) continue;
        if (server.found_damage())
            return {.verdict = Verdict::damaged,
                    .error = fmt::format("the {} cannot be read: {}", table.label(), read.error()),
                    .part = {row["folder"], row["file"]}};
        if (!server.is_open() || server.lock_timed_out()) return {};
        verdict = Verdict::nothing_named;
    }
    return {.verdict = verdict};
}

}  // namespace clusterd::mariadb
