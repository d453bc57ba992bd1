#include "resources/replication/mariadb/digest.hpp"

#include "clusterd/platform/os/clock.hpp"
#include "resources/replication/mariadb/answers.hpp"
#include "resources/replication/mariadb/parts.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <sstream>
#include <thread>

namespace clusterd::mariadb {
namespace {

constexpr int most_pause_attempts = 5;
constexpr std::size_t parts_per_pause = 16;
constexpr int catch_up_seconds = 60;
constexpr Duration pause_signal_timeout = std::chrono::seconds(8);
constexpr Duration pause_retry_delay = std::chrono::milliseconds(700);
constexpr char const* unreadable_part = "?";

using PartDigests = std::map<Part, std::string>;

// Names cannot contain a null character.
std::string encode_digests(PartDigests const& digests) {
    std::string text;
    for (auto const& [part, digest] : digests) text += fmt::format("{1}{0}{2}{0}{3}{0}", '\0', part.database, part.table, digest);
    return text;
}

std::vector<Part> differing_parts(PartDigests own, std::string const& encoded) {
    std::istringstream fields(encoded);
    Part part;
    for (std::string digest;
         getline(fields, part.database, '\0') && getline(fields, part.table, '\0') && getline(fields, digest, '\0');) {
        auto const [entry, only_on_peer] = own.try_emplace(part);
        if (!only_on_peer && entry->second == digest && digest != unreadable_part) own.erase(entry);
    }
    std::vector<Part> parts;
    for (auto const& entry : own) parts.push_back(entry.first);
    return parts;
}

// Both nodes take the same steps in the same order.
class CopyReader {
public:
    CopyReader(Settings const& settings, ComparisonLink& link) : settings_(settings), link_(link) {}

    Result<Digests> run() {
        auto read = connect();
        if (read) read = read_everything();
        if (read) read = reread_differences();
        if (!read) {
            end_statements();
            return read.failure();
        }
        Digests named;
        for (auto const& [part, digest] : digests_)
            if (!digest.empty()) named[part.label()] = digest;
        return named;
    }

private:
    Result<std::string> exchange(std::string const& message) {
        link_.send(message);
        return link_.receive(forever);
    }

    Result<Done> connect() {
        auto opened = reader_.open(settings_.local_login());
        if (opened)
            opened = reader_.run({"SET sql_log_bin = 0, time_zone = '+00:00', sql_big_selects = 1, sql_quote_show_create = 1, "
                                  "lock_wait_timeout = 60, "
                                  "idle_transaction_timeout = 0, idle_readonly_transaction_timeout = 0",
                                  "SET SESSION TRANSACTION ISOLATION LEVEL REPEATABLE READ"},
                                 forever);
        if (!opened) return opened;
        auto server = reader_.first_row("SELECT CONNECTION_ID() AS id, @@version AS version", forever);
        if (!server) return server.failure();
        reader_id_ = number_in(*server, "id");
        auto const series = parse_series((*server)["version"]);
        std::string const own = series ? series->text() : "unknown";
        auto const other = exchange(own);
        if (!other) return other.failure();
        if (*other == own) return Done{};
        return Error{fmt::format("MariaDB {} and {} describe their tables differently; install the same version on both nodes", own,
                                 *other)};
    }

    // The server would finish reading a large table for a client that has gone.
    void end_statements() {
        primary_.close();
        Session killer;
        if (reader_id_ != 0 && killer.open(settings_.local_login()))
            (void)killer.run({fmt::format("KILL CONNECTION {}", reader_id_)}, boot_now() + std::chrono::milliseconds(500));
    }

    Result<Done> read_everything() {
        if (auto taken = take_common_snapshot({}); !taken) return taken;
        auto const parts = list_parts(reader_);
        if (!parts) return parts.failure();
        for (Part const& part : *parts) {
            if (link_.cancelled()) return Error{"the comparison was cancelled"};
            auto const definition = define_part(reader_, part);
            auto const digest = definition ? digest_part(reader_, *definition) : definition.failure();
            if (!digest && !reader_.is_open()) return digest.failure();
            digests_[part] = digest ? *digest : unreadable_part;
            // This lets schema changes of the table continue. It fails after an engine without savepoints was used.
            (void)reader_.run({"ROLLBACK TO SAVEPOINT unlocked"}, forever);
        }
        return reader_.run({"COMMIT"}, forever);
    }

    Result<Done> reread_differences() {
        auto const other = exchange(encode_digests(digests_));
        if (!other) return other.failure();
        std::vector<Part> parts = differing_parts(digests_, *other);
        while (!parts.empty()) {
            auto const first = parts.end() - static_cast<std::ptrdiff_t>(std::min(parts.size(), parts_per_pause));
            if (auto read = reread({first, parts.end()}); !read) return read;
            parts.erase(first, parts.end());
        }
        return Done{};
    }

    Result<Done> reread(std::vector<Part> const& parts) {
        if (auto taken = take_common_snapshot(parts); !taken) return taken;
        PartDigests needing_lock;
        for (auto const& [part, definition] : definitions_) {
            digests_[part] = definition.digest;
            if (!definition.in_snapshot && link_.replica_follows())
                needing_lock[part] = definition.digest;
            else if (auto read = read_rows(part); !read)
                return read;
        }
        if (auto ended = reader_.run({"COMMIT"}, forever); !ended) return ended;
        auto const other = exchange(encode_digests(needing_lock));
        if (!other) return other.failure();
        for (Part const& part : differing_parts(needing_lock, *other)) needing_lock.erase(part);
        for (auto const& entry : needing_lock)
            if (auto read = read_locked(entry.first); !read) return read;
        return Done{};
    }

    Result<Done> read_rows(Part const& part) {
        auto const digest = digest_part(reader_, definitions_.at(part));
        if (!digest) return Error{"cannot read the " + part.label() + ": " + digest.error()};
        digests_[part] = *digest;
        return Done{};
    }

    // Writes to this table wait until both nodes have read it. Unlike LOCK TABLES, the statement first waits for transactions that
    // have changed the table but have not logged the change yet.
    Result<Done> read_locked(Part const& part) {
        if (link_.on_primary()) {
            auto const locked = reader_.run(
                {"SET STATEMENT lock_wait_timeout = 5 FOR FLUSH LOCAL TABLES " + part.sql_name() + " WITH READ LOCK"}, forever);
            if (!locked) return Error{"cannot lock the " + part.label() + ": " + locked.error()};
        }
        if (auto const ready = exchange("locked"); !ready) return ready.failure();
        auto read = link_.on_primary() ? Result<Done>(Done{}) : connect_and_catch_up();
        if (read) read = read_rows(part);
        if (!read) return read;
        if (auto const finished = exchange("read"); !finished) return finished.failure();
        return reader_.run({"UNLOCK TABLES"}, forever);
    }

    Result<Done> take_snapshot(std::vector<Part> const& parts) {
        definitions_.clear();
        if (auto begun = reader_.run({"START TRANSACTION WITH CONSISTENT SNAPSHOT", "SAVEPOINT unlocked"}, forever); !begun)
            return begun;
        for (Part const& part : parts) {
            auto const definition = define_part(reader_, part);
            if (!definition) return Error{"cannot read the " + part.label() + ": " + definition.error()};
            definitions_[part] = *definition;
        }
        return Done{};
    }

    // The link is too slow for the time in which clients wait, so the jobs signal each other with named locks on the primary.
    Result<Done> take_common_snapshot(std::vector<Part> const& parts) {
        if (!link_.replica_follows()) return take_snapshot(parts);
        for (int attempt = 1;; ++attempt) {
            if (auto prepared = prepare_pause(); !prepared) return prepared;
            auto const taken = link_.on_primary() ? pause_commits(parts) : join_pause(parts);
            primary_.close();
            auto const other = exchange(taken ? "" : taken.error());
            if (!other) return other.failure();
            if (taken && other->empty()) return Done{};
            if (auto ended = reader_.run({"COMMIT"}, forever); !ended) return ended;
            if (attempt == most_pause_attempts)
                return Error{"cannot read both copies at the same moment: " + (taken ? *other : taken.error()) +
                             "; try again when no backup or long write is running"};
            std::this_thread::sleep_for(pause_retry_delay);
        }
    }

    Result<Done> prepare_pause() {
        if (!link_.on_primary()) {
            auto prepared = connect_and_catch_up();
            if (prepared) prepared = take_named_lock("replica-busy");
            if (!prepared) return prepared;
        }
        if (auto const ready = exchange("ready"); !ready) return ready.failure();
        return Done{};
    }

    // The server ends the pause by itself if this process stalls.
    Result<Done> pause_commits(std::vector<Part> const& parts) {
        auto done = primary_.open(settings_.local_login());
        if (done)
            done = primary_.run({"SET wait_timeout = 2, lock_wait_timeout = 1", "BACKUP STAGE START", "BACKUP STAGE BLOCK_COMMIT"},
                                forever);
        if (done) done = take_named_lock("paused");
        if (done) done = take_snapshot(parts);
        return done ? take_named_lock("replica-busy") : done;
    }

    Result<Done> join_pause(std::vector<Part> const& parts) {
        for (Instant const end = boot_now() + pause_signal_timeout; !is_paused();) {
            if (!primary_.is_open() || link_.cancelled() || boot_now() >= end)
                return Error{"the primary could not pause its commits"};
            std::this_thread::sleep_for(std::chrono::milliseconds(2));
        }
        auto done = catch_up(1);
        if (done) done = take_snapshot(parts);
        return !done || is_paused() ? done : Error{"the replica was too slow"};
    }

    bool is_paused() {
        auto const row = primary_.first_row("SELECT IS_USED_LOCK('clusterd.paused') AS holder", boot_now() + pause_signal_timeout);
        return row && number_in(*row, "holder") != 0;
    }

    Result<Done> take_named_lock(std::string const& name) {
        auto const row =
            primary_.first_row("SELECT GET_LOCK('clusterd." + name + "', 1) AS taken", boot_now() + pause_signal_timeout);
        if (!row) return row.failure();
        if (number_in(*row, "taken") != 1) return Error{"the replica was too slow"};
        return Done{};
    }

    Result<Done> connect_and_catch_up() {
        auto const login = settings_.peer_login();
        if (!login) return login.failure();
        auto opened = primary_.open(*login);
        if (opened)
            opened = primary_.run({fmt::format("SET wait_timeout = {}", 2 * catch_up_seconds)}, boot_now() + pause_signal_timeout);
        return opened ? catch_up(catch_up_seconds) : opened;
    }

    Result<Done> catch_up(int seconds) {
        auto end = primary_.first_row("SELECT @@gtid_binlog_pos AS position", boot_now() + pause_signal_timeout);
        if (!end) return end.failure();
        auto waited = reader_.first_row(
            fmt::format("SELECT MASTER_GTID_WAIT({}, {}) AS code", literal((*end)["position"]), seconds), forever);
        if (!waited) return waited.failure();
        if ((*waited)["code"] != "0") return Error{fmt::format("the replica did not apply the primary's log within {}s", seconds)};
        return Done{};
    }

    Settings const& settings_;
    ComparisonLink& link_;
    Session reader_{[this] { return link_.cancelled(); }};
    Session primary_{[this] { return link_.cancelled(); }};
    std::uint64_t reader_id_ = 0;
    std::map<Part, PartDefinition> definitions_;  // As of the latest snapshot.
    PartDigests digests_;
};

}  // namespace

Result<Digests> digest_copy(Settings const& settings, ComparisonLink& link) {
    return CopyReader(settings, link).run();
}

}  // namespace clusterd::mariadb
