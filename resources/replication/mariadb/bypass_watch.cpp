#include "resources/replication/mariadb/bypass_watch.hpp"

#include "clusterd/core/model/copy_orders.hpp"
#include "clusterd/core/model/copy_readiness.hpp"
#include "clusterd/platform/os/clock.hpp"
#include "resources/replication/mariadb/both_servers.hpp"
#include "resources/replication/write_proof.hpp"

#include <fmt/format.h>

#include <thread>
#include <utility>

namespace clusterd::mariadb {
namespace {

constexpr Duration usual_bypass_pause = std::chrono::seconds(30), pause_after_difference = std::chrono::seconds(3);
constexpr Duration longest_bypass_round = std::chrono::seconds(5);
// The primary gives up on a replica that has not answered for 15 s.
constexpr Duration longest_proof_delay = std::chrono::seconds(12);
constexpr Duration update_time_tick = std::chrono::milliseconds(1050);
constexpr std::uint64_t most_hashed_bytes = 8U << 20U, most_counted_rows = 100'000, most_watched_tables = 2000;

constexpr char const* difference_note = ".clusterd/differing-table";

// Asking for more than their names opens the tables.
constexpr char const* watched_tables =
    " FROM information_schema.TABLES WHERE BINARY TABLE_SCHEMA NOT IN ('mysql', 'sys', 'information_schema', 'performance_schema')";

using TableFacts = std::map<Part, Row>;

class BypassRound : BothServers {
public:
    using BothServers::BothServers;

    Result<BypassWatch::Round> run(Settings const& settings, BypassWatch::Round last) {
        auto ready = connect(settings);
        for (Session* const server : {&primary, &replica})
            if (ready)
                ready = server->run(
                    {"SET max_statement_time = 6, lock_wait_timeout = 0", "SET SESSION TRANSACTION ISOLATION LEVEL READ COMMITTED"},
                    forever);
        if (!ready) return ready.failure();
        // Nothing shows that a table which keeps changing has become equal.
        if (last.differing) {
            auto const difference = difference_in(*last.differing);
            if (!difference || !difference->empty()) return last;
        }
        auto const count = replica.first_row(std::string("SELECT COUNT(*) AS n") + watched_tables, forever);
        if (!count) return count.failure();
        if (number_in(*count, "n") > most_watched_tables) return BypassWatch::Round{};
        auto theirs = list(primary, "");
        ready = theirs ? await_replica() : theirs.failure();
        auto own = ready ? list(replica, "") : ready.failure();
        if (!own) return own.failure();
        return search(*theirs, *own, last.compared);
    }

private:
    static Result<TableFacts> list(Session& server, std::string const& condition) {
        auto rows = server.query(
            std::string(
                "SELECT TABLE_SCHEMA AS db, TABLE_NAME AS name, TABLE_ROWS AS n, DATA_LENGTH AS bytes, UPDATE_TIME AS changed, "
                "TIMESTAMPDIFF(SECOND, UPDATE_TIME, NOW()) AS age") +
                watched_tables + " AND ENGINE = 'InnoDB' AND TABLE_TYPE = 'BASE TABLE'" + condition,
            forever);
        if (!rows) return rows.failure();
        TableFacts tables;
        for (Row& row : *rows) tables[{row["db"], row["name"]}] = row;
        return tables;
    }

    // A replica applies a change after the primary. The numbers of rows are estimates.
    static bool is_suspect(Row& theirs, Row& own) {
        if (theirs["name"].empty() || own["name"].empty()) return true;
        if (!theirs["age"].empty() && (own["age"].empty() || number_in(theirs, "age") + 1 < number_in(own, "age"))) return true;
        std::uint64_t const one = number_in(theirs, "n"), another = number_in(own, "n");
        return std::max(one, another) * 4 > std::min(one, another) * 5;
    }

    // A difference counts if the primary's table has not changed for a whole tick.
    BypassWatch::Round search(TableFacts& theirs, TableFacts& own, std::map<Part, std::string>& compared) {
        BypassWatch::Round round;
        std::map<Part, std::string> differences;
        for (auto const& [table, facts] : own) theirs.try_emplace(table);
        Instant const end = boot_now() + longest_bypass_round;
        for (auto& [table, facts] : theirs) {
            std::string const sign = facts["changed"] + "/" + facts["n"] + "/" + own[table]["changed"];
            if (!is_suspect(facts, own[table]) || (compared[table] != sign && boot_now() >= end)) continue;
            auto const difference = compared[table] == sign ? Result<std::string>(std::string()) : difference_in(table);
            if (difference && difference->empty()) round.compared[table] = sign;
            if (difference && !difference->empty()) differences[table] = *difference;
        }
        if (!differences.empty()) std::this_thread::sleep_for(update_time_tick);
        for (auto const& [table, first] : differences)
            if (auto const second = difference_in(table); second && *second == first) return {table, round.compared};
        return round;
    }

    // Of a large table, only the first rows are counted. Definitions are left out, because their text depends on the version.
    static Result<std::string> content_of(Session& server, Part const& table, bool is_small) {
        auto const definition = define_part(server, table);
        if (!definition) return definition.failure();
        if (definition->rows_query.empty()) return std::string();
        auto row = server.first_row(is_small ? definition->rows_query
                                             : fmt::format("SELECT COUNT(*) AS n FROM (SELECT 1 FROM {} LIMIT {}) counted",
                                                           table.sql_name(), most_counted_rows),
                                    forever);
        if (!row) return row.failure();
        return (*row)["n"] + " " + (*row)["total"];
    }

    // It is empty if the table is equal.
    Result<std::string> difference_in(Part const& table) {
        std::string const only =
            fmt::format(" AND TABLE_SCHEMA = {} AND TABLE_NAME = {}", literal(table.database), literal(table.table));
        auto const before = list(primary, only);
        if (!before) return before.failure();
        bool const is_small = before->contains(table) && number_in(before->at(table), "bytes") <= most_hashed_bytes;
        auto const theirs = content_of(primary, table, is_small);
        auto const applied = theirs ? await_replica() : theirs.failure();
        auto const own = applied ? content_of(replica, table, is_small) : applied.failure();
        if (own && *own == *theirs) return std::string();
        auto after = own ? list(primary, only) : own.failure();
        if (!after) return after.failure();
        return *theirs + "/" + *own + "/" + (*after)[table]["changed"];
    }
};

}  // namespace

bool BypassWatch::look(ServerStatus const& status, CopyView const& cluster, CopyState& state) {
    if (!status.read_only && (has_difference() || !round_.is_idle())) forget();
    if (!status.connected) round_.cancel();
    if (auto const round = round_.take()) {
        if (*round) remember(**round);
        due_ = boot_now() + (last_.differing ? pause_after_difference : usual_bypass_pause);
    }
    std::string const question = cluster.peer ? copy_property(cluster.peer->attributes, write_proof_key) : "";
    if (std::exchange(question_, question) != question && !question.empty()) {
        due_ = long_ago;
        answer_due_ = boot_now() + longest_proof_delay;
        round_.cancel();  // It may have passed a table before the write.
    }
    if (status.connected && round_.is_idle() && boot_now() >= due_) {
        round_.start(
            [this, last = last_](std::atomic<bool> const& cancelled) { return BypassRound(cancelled).run(settings_, last); });
    }
    if (!last_.differing) return round_.is_idle() || boot_now() >= answer_due_;
    state.attributes[unreadable_key] =
        "the " + last_.differing->label() + " differs from the primary's, as after a write with sql_log_bin = 0";
    state.attributes[unreadable_next_key] =
        fmt::format("Read that table on both nodes. To keep the primary's data: clusterctl copy rebuild {} --node {}",
                    settings_.resource, settings_.replication.node);
    if (status.connected) state.id = 0;
    return false;
}

void BypassWatch::forget() {
    round_.cancel();
    remember({});
    due_ = long_ago;
}

BypassWatch::BypassWatch(Settings settings) : settings_(std::move(settings)), directory_(settings_.data, settings_.user) {
    std::string const note = directory_.read_note(difference_note);
    if (std::size_t const end = note.find('\0'); end != std::string::npos)
        last_.differing = Part{note.substr(0, end), note.substr(end + 1)};
}

void BypassWatch::remember(Round round) {
    if (round.differing != last_.differing)
        (void)directory_.write_note(difference_note,
                                    round.differing ? round.differing->database + '\0' + round.differing->table : "");
    last_ = std::move(round);
}

}  // namespace clusterd::mariadb
