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

// How long the primary's commits may pause for a snapshot.
struct PauseLimits {
    int attempts;
    std::size_t parts;
    double seconds;  // For beginning the pause, and again for the replica's snapshot.
    int seconds_if_stalled;
};
constexpr PauseLimits ordered_pause{5, 16, 1, 2};
constexpr PauseLimits scheduled_pause{8, 4, 0.1, 1};

constexpr int catch_up_seconds = 60;
constexpr Duration pause_signal_timeout = std::chrono::seconds(8);
constexpr Duration pause_retry_delay = std::chrono::milliseconds(700);
constexpr char const* unreadable_part = "?";
constexpr Duration waiting_look_pace = std::chrono::milliseconds(40);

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
        return link_.receive_while([this]() -> Result<Done> {
            if (!somebody_waits()) return Done{};
            gave_way_ = true;
            return reader_.run({"COMMIT", "UNLOCK TABLES"}, forever);
        });
    }

    // The server does not say for whom a statement waits. On the replica, this also finds the threads of the replay.
    bool somebody_waits() {
        if (!link_.gives_way() || !holds_tables_ || gave_way_ || boot_now() < next_look_) return false;
        next_look_ = boot_now() + waiting_look_pace;
        auto const row =
            lookout_.first_row("SELECT COUNT(*) AS n FROM information_schema.PROCESSLIST WHERE STATE LIKE 'Waiting for table%'",
                               boot_now() + pause_signal_timeout);
        return !row || number_in(*row, "n") != 0;
    }

    // It is called while a statement of the reader runs.
    bool reader_is_cancelled() {
        if (somebody_waits()) {
            gave_way_ = true;
            return !lookout_.run({fmt::format("KILL QUERY {}", reader_id_)}, boot_now() + pause_signal_timeout);
        }
        return link_.cancelled();
    }

    void begin_holding() {
        holds_tables_ = true;
        gave_way_ = false;
    }

    Result<Done> release(std::string const& statement) {
        holds_tables_ = false;
        return reader_.run({statement}, forever);
    }

    Result<Done> connect() {
        auto opened = reader_.open(settings_.local_login());
        if (opened)
            opened = reader_.run({"SET sql_log_bin = 0, time_zone = '+00:00', sql_big_selects = 1, sql_quote_show_create = 1, "
                                  "lock_wait_timeout = 60, "
                                  "idle_transaction_timeout = 0, idle_readonly_transaction_timeout = 0",
                                  "SET SESSION TRANSACTION ISOLATION LEVEL REPEATABLE READ"},
                                 forever);
        if (opened && link_.gives_way()) opened = reader_.run({"SET lock_wait_timeout = 0"}, forever);
        if (opened && link_.gives_way()) opened = lookout_.open(settings_.local_login());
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

    // Within a transaction, other engines would keep their tables locked.
    Result<Done> read_everything() {
        if (auto taken = take_common_snapshot({}); !taken) return taken;
        holds_tables_ = false;
        auto const parts = list_parts(reader_);
        auto const transactional = parts ? list_innodb_tables(reader_) : parts;
        if (!transactional) return transactional.failure();
        for (Part const& part : *parts)
            if (auto read = transactional->contains(part) ? read_once(part) : Done{}; !read) return read;
        if (auto ended = release("COMMIT"); !ended) return ended;
        for (Part const& part : *parts)
            if (auto read = transactional->contains(part) ? Done{} : read_once(part); !read) return read;
        return Done{};
    }

    Result<Done> read_once(Part const& part) {
        if (link_.cancelled()) return Error{"the comparison was cancelled"};
        begin_holding();
        auto const definition = define_part(reader_, part);
        auto const digest = definition && !gave_way_ ? digest_part(reader_, *definition) : Error{"it is in use"};
        if (!digest && !reader_.is_open()) return Error{"the connection ended while the " + part.label() + " was read"};
        digests_[part] = digest && !gave_way_ ? *digest : unreadable_part;
        (void)release("ROLLBACK TO SAVEPOINT unlocked");  // It lets schema changes continue, and fails outside the transaction.
        return Done{};
    }

    Result<Done> reread_differences() {
        auto const other = exchange(encode_digests(digests_));
        if (!other) return other.failure();
        std::vector<Part> parts = differing_parts(digests_, *other);
        while (!parts.empty()) {
            auto const first = parts.end() - static_cast<std::ptrdiff_t>(std::min(parts.size(), limits_.parts));
            if (auto read = reread({first, parts.end()}); !read) return read;
            parts.erase(first, parts.end());
        }
        return Done{};
    }

    Result<Done> reread(std::vector<Part> const& parts) {
        if (auto taken = take_common_snapshot(parts); !taken) return taken;
        PartDigests needing_lock;
        for (auto const& [part, definition] : definitions_) {
            if (!definition.in_snapshot && link_.replica_follows())
                digests_[part] = needing_lock[part] = definition.digest;
            else if (auto read = read_rows(part); !read)
                return read;
        }
        if (auto ended = release("COMMIT"); !ended) return ended;
        auto const other = exchange(encode_digests(needing_lock));
        if (!other) return other.failure();
        for (Part const& part : differing_parts(needing_lock, *other)) needing_lock.erase(part);
        for (auto const& entry : needing_lock)
            if (auto read = read_locked(entry.first); !read) return read;
        return Done{};
    }

    bool found_busy_table() const { return gave_way_ || (link_.gives_way() && reader_.lock_timed_out()); }

    Result<Done> read_rows(Part const& part) {
        digests_[part] = busy_part;
        if (gave_way_) return Done{};
        auto const digest = digest_part(reader_, definitions_.at(part));
        if (found_busy_table()) return Done{};
        if (!digest) return Error{"cannot read the " + part.label() + ": " + digest.error()};
        digests_[part] = *digest;
        return Done{};
    }

    // Writes to this table wait until both nodes have read it. Unlike LOCK TABLES, the statement first waits for transactions that
    // have changed the table but have not logged the change yet.
    Result<Done> read_locked(Part const& part) {
        begin_holding();
        if (link_.on_primary()) {
            auto const locked =
                reader_.run({fmt::format("SET STATEMENT lock_wait_timeout = {} FOR FLUSH LOCAL TABLES {} WITH READ LOCK",
                                         link_.gives_way() ? 0 : 5, part.sql_name())},
                            forever);
            gave_way_ = found_busy_table();
            if (!locked && !gave_way_) return Error{"cannot lock the " + part.label() + ": " + locked.error()};
        }
        if (auto unlocked = unlock_if_given_way(); !unlocked) return unlocked;
        auto const ready = exchange(gave_way_ ? busy_part : "locked");
        if (!ready) return ready.failure();
        holds_tables_ = link_.on_primary();
        auto read = link_.on_primary() ? Result<Done>(Done{}) : connect_and_catch_up();
        holds_tables_ = true;
        gave_way_ = gave_way_ || *ready == busy_part;
        if (read) read = read_rows(part);
        if (read) read = unlock_if_given_way();
        if (!read) return read;
        if (auto const finished = exchange("read"); !finished) return finished.failure();
        if (gave_way_) digests_[part] = busy_part;
        return release("UNLOCK TABLES");
    }

    Result<Done> unlock_if_given_way() { return gave_way_ ? release("UNLOCK TABLES") : Done{}; }

    Result<Done> take_snapshot(std::vector<Part> const& parts) {
        definitions_.clear();
        holds_tables_ = gave_way_ = false;
        if (auto begun = reader_.run({"START TRANSACTION WITH CONSISTENT SNAPSHOT", "SAVEPOINT unlocked"}, forever); !begun)
            return begun;
        for (Part const& part : parts) {
            auto const definition = define_part(reader_, part);
            if (!definition) return Error{"cannot read the " + part.label() + ": " + definition.error()};
            definitions_[part] = *definition;
        }
        holds_tables_ = !parts.empty();
        return Done{};
    }

    // The link is too slow for the time in which clients wait, so the jobs signal each other with named locks on the primary.
    Result<Done> take_common_snapshot(std::vector<Part> const& parts) {
        if (!link_.replica_follows()) return take_snapshot(parts);
        for (int attempt = 1;; ++attempt) {
            if (auto prepared = prepare_pause(); !prepared) return prepared;
            auto const taken = link_.on_primary() ? pause_commits(parts) : join_pause(parts);
            primary_.close();
            if (auto ended = taken ? Done{} : release("COMMIT"); !ended) return ended;
            auto const other = exchange(taken ? "" : taken.error());
            if (!other) return other.failure();
            if (taken && other->empty()) return Done{};
            if (auto ended = release("COMMIT"); !ended) return ended;
            if (attempt == limits_.attempts) return no_common_snapshot(cause_of_failure(taken, *other));
            std::this_thread::sleep_for(pause_retry_delay);
        }
    }

    // The replica does not know why the primary has failed.
    std::string cause_of_failure(Result<Done> const& own, std::string const& other) const {
        return own || (!link_.on_primary() && !other.empty()) ? other : own.error();
    }

    Error no_common_snapshot(std::string const& cause) const {
        if (link_.gives_way()) return Error{"cannot read both copies at the same moment without making commits wait: " + cause};
        return Error{"cannot read both copies at the same moment: " + cause +
                     "; try again when no backup or long write is running"};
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
            done = primary_.run(
                {fmt::format("SET wait_timeout = {}, lock_wait_timeout = 1", limits_.seconds_if_stalled), "BACKUP STAGE START",
                 fmt::format("SET max_statement_time = {}", link_.gives_way() ? limits_.seconds : 0), "BACKUP STAGE BLOCK_COMMIT",
                 "SET max_statement_time = 0"},
                forever);
        if (!done && primary_.is_open() && link_.gives_way()) return Error{"a long write or a backup is running"};
        if (done) done = take_named_lock("paused");
        if (done) done = take_snapshot(parts);
        return done ? take_named_lock("replica-busy") : done;
    }

    Result<Done> join_pause(std::vector<Part> const& parts) {
        for (Instant const end = boot_now() + pause_signal_timeout / (link_.gives_way() ? 4 : 1); !is_paused();) {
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
        auto const row = primary_.first_row(fmt::format("SELECT GET_LOCK('clusterd.{}', {}) AS taken", name, limits_.seconds),
                                            boot_now() + pause_signal_timeout);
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
    PauseLimits const limits_ = link_.gives_way() ? scheduled_pause : ordered_pause;
    Session reader_{[this] { return reader_is_cancelled(); }};
    Session primary_{[this] { return link_.cancelled(); }};
    std::uint64_t reader_id_ = 0;
    std::map<Part, PartDefinition> definitions_;  // As of the latest snapshot.
    PartDigests digests_;

    // These serve a comparison that gives way.
    Session lookout_{[this] { return link_.cancelled(); }};
    Instant next_look_ = long_ago;
    bool holds_tables_ = false;
    bool gave_way_ = false;  // The tables that were held have been given up.
};

}  // namespace

Result<Digests> digest_copy(Settings const& settings, ComparisonLink& link) {
    return CopyReader(settings, link).run();
}

}  // namespace clusterd::mariadb
