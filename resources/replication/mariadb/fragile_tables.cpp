#include "resources/replication/mariadb/fragile_tables.hpp"

#include "resources/replication/mariadb/both_servers.hpp"

namespace clusterd::mariadb {
namespace {

class FragileComparison : BothServers {
public:
    using BothServers::BothServers;

    Result<FragileTables> run(Settings const& settings, FragileTables tables) {
        auto ready = connect(settings);
        if (ready) ready = await_replica();
        if (!ready) return ready.failure();
        for (Session* const server : {&primary, &replica}) {
            auto const listed = list_fragile_tables(*server, forever);
            if (!listed) return listed.failure();
            tables.insert(listed->begin(), listed->end());
        }
        FragileTables differing;
        for (auto const& table : tables) {
            auto equal = is_equal_at_rest(table.first);
            if (equal && !*equal) equal = is_equal_under_lock(table.first);
            if (!equal) return equal.failure();
            if (!*equal) differing.insert(table);
        }
        return differing;
    }

private:
    // A table that cannot be read has a digest of its own.
    static Result<std::string> digest(Session& server, Part const& table) {
        auto const definition = define_part(server, table);
        auto found = definition ? digest_part(server, *definition) : definition.failure();
        if (found || !server.is_open() || server.lock_timed_out() || server.was_interrupted()) return found;
        return std::string("unreadable");
    }

    // Only the answer "yes" is final.
    Result<bool> is_equal_at_rest(Part const& table) {
        auto const before = digest(primary, table);
        if (!before) return before.failure();
        if (auto const waited = await_replica(); !waited) return waited.failure();
        auto const own = digest(replica, table);
        if (!own) return own.failure();
        if (*own != *before) return false;
        auto const after = digest(primary, table);
        if (!after) return after.failure();
        return *after == *before;
    }

    Result<bool> is_equal_under_lock(Part const& table) {
        auto done = lock_on_primary(table);
        if (done) done = lock_on_replica(table);
        auto const theirs = done ? digest(primary, table) : done.failure();
        if (!theirs) return theirs.failure();
        done = unlock_primary();
        auto const own = done ? digest(replica, table) : done.failure();
        if (!own) return own.failure();
        if (auto const unlocked = replica.run({"UNLOCK TABLES"}, forever); !unlocked) return unlocked.failure();
        return *own == *theirs;
    }
};

}  // namespace

Result<FragileTables> list_fragile_tables(Session& server, Instant deadline) {
    auto rows = server.query(
        "SELECT TABLE_SCHEMA AS db, TABLE_NAME AS name, TABLE_TYPE AS type FROM information_schema.TABLES "
        "WHERE BINARY TABLE_SCHEMA NOT IN ('information_schema', 'performance_schema', 'sys') AND "
        "(TABLE_TYPE = 'SEQUENCE' OR ENGINE IN ('Aria', 'MyISAM', 'CSV', 'ARCHIVE'))",
        deadline);
    if (!rows) return rows.failure();
    auto const replicated = list_parts(server);
    if (!replicated) return replicated.failure();
    FragileTables tables;
    for (Row& row : *rows)
        if (Part const table{row["db"], row["name"]}; replicated->contains(table))
            tables[table] = row["type"] == "SEQUENCE" ? Fragility::sequence : Fragility::table;
    return tables;
}

Result<FragileTables> compare_fragile_tables(Settings const& settings, FragileTables also, std::atomic<bool> const& cancelled) {
    return FragileComparison(cancelled).run(settings, std::move(also));
}

}  // namespace clusterd::mariadb
