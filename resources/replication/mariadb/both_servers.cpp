#include "resources/replication/mariadb/both_servers.hpp"

#include "clusterd/platform/os/clock.hpp"

#include <fmt/format.h>

namespace clusterd::mariadb {
namespace {

constexpr int table_lock_seconds = 2;
constexpr int locked_catch_up_seconds = 5;

// A table that is missing or damaged cannot be locked, and cannot change either.
Result<Done> lock_unless_unusable(Session& server, Part const& table) {
    auto const locked = lock_for_reading(server, {table}, table_lock_seconds);
    if (locked || (server.is_open() && !server.lock_timed_out() && !server.was_interrupted())) return Done{};
    return Error{"cannot lock the " + table.label() + ": " + locked.error()};
}

}  // namespace

Result<Done> lock_for_reading(Session& server, std::vector<Part> const& tables, int patience_seconds) {
    std::string names;
    for (Part const& table : tables) names += (names.empty() ? "" : ", ") + table.sql_name();
    if (names.empty()) return Done{};
    return server.run(
        {fmt::format("SET STATEMENT lock_wait_timeout = {} FOR FLUSH LOCAL TABLES {} WITH READ LOCK", patience_seconds, names)},
        forever);
}

Result<Done> BothServers::connect(Settings const& settings) {
    constexpr char const* for_reading =
        "SET time_zone = '+00:00', sql_big_selects = 1, sql_quote_show_create = 1, lock_wait_timeout = 5";
    auto const login = settings.peer_login();
    auto done = login ? primary.open(*login) : login.failure();
    if (done) done = primary.run({for_reading}, forever);
    if (done) done = replica.open(settings.local_login());
    return done ? replica.run({for_reading, "SET sql_log_bin = 0"}, forever) : done;
}

Result<bool> BothServers::catch_up() {
    auto end = primary.first_row("SELECT @@gtid_binlog_pos AS position", forever);
    if (!end) return end.failure();
    auto waited = replica.first_row(
        fmt::format("SELECT MASTER_GTID_WAIT({}, {}) AS code", literal((*end)["position"]), locked_catch_up_seconds), forever);
    if (!waited) return waited.failure();
    return (*waited)["code"] == "0";
}

Result<Done> BothServers::await_replica() {
    for (;;) {
        auto const caught_up = catch_up();
        if (!caught_up) return caught_up.failure();
        if (*caught_up) return Done{};
    }
}

Result<Done> BothServers::lock_on_primary(Part const& table) {
    auto done = await_replica();
    if (done) done = primary.run({fmt::format("SET wait_timeout = {}", 2 * locked_catch_up_seconds)}, forever);
    if (done) done = lock_unless_unusable(primary, table);
    auto const caught_up = done ? catch_up() : done.failure();
    if (!caught_up) return caught_up.failure();
    if (!*caught_up) return Error{"the replica is too far behind"};
    return Done{};
}

Result<Done> BothServers::unlock_primary() {
    return primary.run({"UNLOCK TABLES", "SET wait_timeout = 28800"}, forever);
}

Result<Done> BothServers::lock_on_replica(Part const& table) {
    return lock_unless_unusable(replica, table);
}

}  // namespace clusterd::mariadb
