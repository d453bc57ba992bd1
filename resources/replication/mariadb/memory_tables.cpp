#include "resources/replication/mariadb/memory_tables.hpp"

#include "clusterd/platform/os/clock.hpp"
#include "resources/replication/mariadb/both_servers.hpp"
#include "resources/replication/mariadb/exact_rows.hpp"
#include "resources/replication/mariadb/table_files.hpp"

#include <fmt/format.h>

namespace clusterd::mariadb {
namespace {

constexpr char const* usual_mode_note = ".clusterd/slave-exec-mode";
constexpr Duration memory_retry_pause = std::chrono::seconds(5);

Result<std::vector<Part>> list_memory_tables(Session& server, Instant deadline) {
    auto rows = server.query(
        "SELECT TABLE_SCHEMA AS db, TABLE_NAME AS name FROM information_schema.TABLES "
        "WHERE TABLE_SCHEMA <> 'information_schema' AND ENGINE = 'MEMORY'",
        deadline);
    if (!rows) return rows.failure();
    std::vector<Part> tables;
    for (Row& row : *rows) tables.push_back({row["db"], row["name"]});
    return tables;
}

Result<Done> replace_rows(Session& replica, Part const& table, std::vector<std::string> const& inserts) {
    auto const triggers = replica.query(fmt::format("SELECT 1 FROM information_schema.TRIGGERS WHERE EVENT_OBJECT_SCHEMA = {} AND "
                                                    "EVENT_OBJECT_TABLE = {} AND EVENT_MANIPULATION = 'INSERT'",
                                                    literal(table.database), literal(table.table)),
                                        forever);
    if (!triggers) return triggers.failure();
    if (!triggers->empty()) return Error{"it has a trigger; convert it to InnoDB"};
    auto const emptied = replica.run({ExactRows::loading_settings, "TRUNCATE TABLE " + table.sql_name()}, forever);
    return emptied ? replica.run(inserts, forever) : emptied;
}

Result<Done> copy_memory_table(BothServers& servers, Part const& table) {
    ExactRows rows;
    std::vector<std::string> inserts;
    auto done = servers.lock_on_primary(table);
    if (done)
        done = rows.write_table(servers.primary, table, false, [&](std::string const& insert) -> Result<Done> {
            inserts.push_back(insert);
            return Done{};
        });
    if (done && !rows.verify(servers.replica)) {
        done = replace_rows(servers.replica, table, inserts);
        if (done && !rows.verify(servers.replica)) return Error{"its values have changed on the way; convert it to InnoDB"};
    }
    return done ? servers.unlock_primary() : done;
}

Result<Done> copy_memory_tables(Settings const& settings, std::atomic<bool> const& cancelled) {
    BothServers servers(cancelled);
    auto done = servers.connect(settings);
    if (done) done = servers.await_replica();
    auto const tables = done ? list_memory_tables(servers.replica, forever) : done.failure();
    if (!tables) return tables.failure();
    for (Part const& table : *tables)
        if (auto const copied = copy_memory_table(servers, table); !copied) return Error{table.sql_name() + ": " + copied.error()};
    return Done{};
}

}  // namespace

MemoryTables::MemoryTables(Settings settings)
    : settings_(std::move(settings)),
      directory_(settings_.data, settings_.user),
      usual_mode_(directory_.read_note(usual_mode_note)) {}

// The first use of a table after a start writes to the binary log, which must not happen within a replicated transaction.
Result<Done> MemoryTables::note_following(Session& server, Instant deadline) {
    copying_.cancel();
    next_attempt_ = long_ago;
    failure_.clear();
    if (!has_memory_tables(settings_)) return Done{};
    auto const tables = list_memory_tables(server, deadline);
    if (!tables) return tables.failure();
    for (Part const& table : *tables) (void)server.run({"SELECT 1 FROM " + table.sql_name() + " LIMIT 0"}, deadline);
    auto mode = server.first_row("SELECT @@slave_exec_mode AS mode", deadline);
    if (!mode) return mode.failure();
    if (usual_mode_.empty()) usual_mode_ = (*mode)["mode"];
    auto const stored = directory_.write_note(usual_mode_note, usual_mode_);
    return stored ? server.run({"SET GLOBAL slave_exec_mode = IDEMPOTENT"}, deadline) : stored;
}

void MemoryTables::look(ServerStatus const& status, Session& server, CopyState& state, Instant deadline) {
    if (usual_mode_.empty() || !status.connected || state.foreign) return copying_.cancel();
    state.id = 0;
    state.message = "copying the MEMORY tables" + (failure_.empty() ? "" : ": " + failure_);
    if (copying_.is_idle() && boot_now() >= next_attempt_)
        copying_.start(
            [settings = settings_](std::atomic<bool> const& cancelled) { return copy_memory_tables(settings, cancelled); });
    auto done = copying_.take();
    if (!done) return;
    if (*done) done = server.run({"SET GLOBAL slave_exec_mode = " + literal(usual_mode_)}, deadline);
    if (*done) done = directory_.set_marker(usual_mode_note, false);
    if (*done) return usual_mode_.clear();
    failure_ = done->error();
    next_attempt_ = boot_now() + memory_retry_pause;
}

}  // namespace clusterd::mariadb
