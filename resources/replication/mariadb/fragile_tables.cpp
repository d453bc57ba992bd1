#include "resources/replication/mariadb/fragile_tables.hpp"

#include "clusterd/platform/os/clock.hpp"

#include <fmt/format.h>

namespace clusterd::mariadb {
namespace {

constexpr int fragile_lock_seconds = 2;
constexpr int fragile_catch_up_seconds = 5;

class FragileComparison {
public:
    explicit FragileComparison(std::atomic<bool> const& cancelled) : primary_(cancelled), replica_(cancelled) {}

    Result<FragileTables> run(Settings const& settings, FragileTables tables) {
        auto const login = settings.peer_login();
        if (!login) return login.failure();
        auto ready = open(primary_, *login);
        if (ready) ready = open(replica_, settings.local_login());
        if (ready) ready = await_replica();
        if (!ready) return ready.failure();
        for (Session* const server : {&primary_, &replica_}) {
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
    static Result<Done> open(Session& server, Login const& login) {
        if (auto opened = server.open(login); !opened) return opened;
        return server.run({"SET time_zone = '+00:00', sql_big_selects = 1, sql_quote_show_create = 1, lock_wait_timeout = 5"},
                          boot_now() + std::chrono::seconds(5));
    }

    // A table that cannot be read has a digest of its own.
    static Result<std::string> digest(Session& server, Part const& table) {
        auto const definition = define_part(server, table);
        auto found = definition ? digest_part(server, *definition) : definition.failure();
        if (found || !server.is_open() || server.lock_timed_out() || server.was_interrupted()) return found;
        return std::string("unreadable");
    }

    Result<bool> catch_up() {
        auto end = primary_.first_row("SELECT @@gtid_binlog_pos AS position", forever);
        if (!end) return end.failure();
        auto waited = replica_.first_row(
            fmt::format("SELECT MASTER_GTID_WAIT({}, {}) AS code", literal((*end)["position"]), fragile_catch_up_seconds), forever);
        if (!waited) return waited.failure();
        return (*waited)["code"] == "0";
    }

    Result<Done> await_replica() {
        for (;;) {
            auto const caught_up = catch_up();
            if (!caught_up) return caught_up.failure();
            if (*caught_up) return Done{};
        }
    }

    // Only the answer "yes" is final.
    Result<bool> is_equal_at_rest(Part const& table) {
        auto const before = digest(primary_, table);
        if (!before) return before.failure();
        if (auto const waited = await_replica(); !waited) return waited.failure();
        auto const own = digest(replica_, table);
        if (!own) return own.failure();
        if (*own != *before) return false;
        auto const after = digest(primary_, table);
        if (!after) return after.failure();
        return *after == *before;
    }

    // The primary ends its lock by itself if this node falls silent. The replica's lock lets the primary's end early.
    Result<bool> is_equal_under_lock(Part const& table) {
        auto done = await_replica();
        if (done) done = primary_.run({fmt::format("SET wait_timeout = {}", 2 * fragile_catch_up_seconds)}, forever);
        if (done) done = unless_unusable(primary_, lock_for_reading(primary_, {table}, fragile_lock_seconds));
        if (!done) return Error{"cannot lock the " + table.label() + ": " + done.error()};
        auto const caught_up = catch_up();
        if (!caught_up) return caught_up.failure();
        if (!*caught_up) return Error{"the replica is too far behind"};
        done = unless_unusable(replica_, lock_for_reading(replica_, {table}, fragile_lock_seconds));
        auto const theirs = done ? digest(primary_, table) : done.failure();
        if (!theirs) return theirs.failure();
        done = primary_.run({"UNLOCK TABLES", "SET wait_timeout = 28800"}, forever);
        auto const own = done ? digest(replica_, table) : done.failure();
        if (!own) return own.failure();
        if (auto const unlocked = replica_.run({"UNLOCK TABLES"}, forever); !unlocked) return unlocked.failure();
        return *own == *theirs;
    }

    // A table that is missing or damaged cannot be locked, and cannot change either.
    static Result<Done> unless_unusable(Session const& server, Result<Done> locked) {
        return server.is_open() && !server.lock_timed_out() && !server.was_interrupted() ? Done{} : std::move(locked);
    }

    Session primary_;
    Session replica_;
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

Result<Done> lock_for_reading(Session& server, std::vector<Part> const& tables, int patience_seconds) {
    std::string names;
    for (Part const& table : tables) names += (names.empty() ? "" : ", ") + table.sql_name();
    if (names.empty()) return Done{};
    return server.run(
        {fmt::format("SET STATEMENT lock_wait_timeout = {} FOR FLUSH LOCAL TABLES {} WITH READ LOCK", patience_seconds, names)},
        forever);
}

Result<FragileTables> compare_fragile_tables(Settings const& settings, FragileTables also, std::atomic<bool> const& cancelled) {
    return FragileComparison(cancelled).run(settings, std::move(also));
}

}  // namespace clusterd::mariadb
