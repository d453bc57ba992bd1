#include "resources/replication/mariadb/table_probe.hpp"

#include "clusterd/core/model/copy_readiness.hpp"
#include "clusterd/platform/os/clock.hpp"
#include "resources/replication/mariadb/plugins.hpp"
#include "resources/replication/mariadb/table_files.hpp"

#include <fmt/format.h>

namespace clusterd::mariadb {
namespace {

constexpr std::size_t tables_per_round = 200;
constexpr Duration usual_probe_pause = std::chrono::seconds(20);
constexpr Duration short_probe_pause = std::chrono::seconds(3);  // During the first pass, and while there is a problem.
constexpr Duration probe_statement_timeout = std::chrono::seconds(30);

class ProbeRound {
public:
    ProbeRound(Settings const& settings, std::atomic<bool> const& cancelled)
        : settings_(settings), primary_(cancelled), replica_(cancelled) {}

    Result<TableProbe::Round> run(TableProbe::Round last) {
        if (open(primary_, settings_.peer_login()) && open(replica_, settings_.local_login()))
            last.plugins = follow_plugins(primary_, replica_, last.plugins, deadline());
        auto round = read_tables(last.next);
        if (round) round->plugins = std::move(last.plugins);
        return round;
    }

private:
    Result<TableProbe::Round> read_tables(Part const& first) {
        auto problem = check_files();
        if (!problem) return problem.failure();
        if (!problem->empty()) return TableProbe::Round{*problem, first};
        if (auto const opened = open(replica_, settings_.local_login()); !opened) return opened.failure();
        auto const parts = list_parts(replica_);
        if (!parts) return parts.failure();
        std::size_t count = 0;
        for (auto part = parts->lower_bound(first); part != parts->end(); ++part) {
            if (part->table.empty() || part->database == "mysql") continue;
            if (++count > tables_per_round) return TableProbe::Round{{}, *part};
            problem = check_table(*part);
            if (!problem) return problem.failure();
            if (!problem->empty()) return TableProbe::Round{*problem, *part};
        }
        return TableProbe::Round{};
    }

    static Instant deadline() { return boot_now() + probe_statement_timeout; }

    static Result<Done> open(Session& server, Result<Login> const& login) {
        if (server.is_open()) return Done{};
        if (!login) return login.failure();
        if (auto opened = server.open(*login); !opened) return opened;
        return server.run({"SET lock_wait_timeout = 1, max_statement_time = 5"}, deadline());
    }

    Result<std::string> check_files() {
        for (auto const& [directory, file] : inaccessible_table_files(settings_)) {
            if (auto const opened = open(primary_, settings_.peer_login()); !opened) return opened.failure();
            auto const used = primary_.query(
                "SELECT 1 FROM information_schema.TABLES WHERE CAST(CONVERT(TABLE_SCHEMA USING filename) AS BINARY) = " +
                    literal(directory) + " LIMIT 1",
                deadline());
            if (!used) return used.failure();
            if (!used->empty()) return fmt::format("the user {} cannot read and write {}", settings_.user, file.string());
        }
        return std::string();
    }

    // Returns the server's error, or an empty string. Views and the engines that keep no rows on this machine are left alone.
    static Result<std::string> error_of_reading(Session& server, Part const& table) {
        auto read = server.query(fmt::format("SELECT 1 FROM information_schema.TABLES WHERE TABLE_SCHEMA = {} AND TABLE_NAME = {} "
                                             "AND TABLE_TYPE <> 'VIEW' AND IFNULL(ENGINE, '') NOT IN "
                                             "('MEMORY', 'CONNECT', 'FEDERATED', 'OQGRAPH', 'S3', 'SPHINX', 'SPIDER')",
                                             literal(table.database), literal(table.table)),
                                 deadline());
        if (read && !read->empty()) read = server.query("SELECT 1 FROM " + table.sql_name() + " USE INDEX () LIMIT 1", deadline());
        if (!server.is_open()) return read.failure();
        return read || server.lock_timed_out() || server.was_interrupted() ? std::string() : read.error();
    }

    // The second attempt rules out a table that was just being dropped.
    Result<std::string> check_table(Part const& table) {
        auto own = error_of_reading(replica_, table);
        if (own && !own->empty()) own = error_of_reading(replica_, table);
        if (!own || own->empty()) return own;
        if (auto const opened = open(primary_, settings_.peer_login()); !opened) return opened.failure();
        auto const theirs = error_of_reading(primary_, table);
        if (!theirs) return theirs.failure();
        return theirs->empty() ? "the " + table.label() + " cannot be read: " + *own : std::string();
    }

    Settings const& settings_;
    Session primary_;
    Session replica_;
};

}  // namespace

void TableProbe::look(ServerStatus const& status, CopyState& state) {
    if (!status.read_only) return forget();
    if (!status.connected) round_.cancel();
    if (auto const round = round_.take()) {
        if (*round) last_ = **round;
        has_seen_all_ = has_seen_all_ || (*round && last_.next == Part{});
        due_ = boot_now() + (has_seen_all_ && last_.problem.empty() ? usual_probe_pause : short_probe_pause);
    }
    if (status.connected && round_.is_idle() && boot_now() >= due_)
        round_.start([settings = settings_, last = last_](std::atomic<bool> const& cancelled) {
            return ProbeRound(settings, cancelled).run(last);
        });
    if (last_.problem.empty()) return;
    state.attributes[unreadable_key] = last_.problem;
    state.attributes[unreadable_next_key] = fmt::format(
        "Correct the file's owner, or install the missing plugin or key. If the table is damaged: "
        "clusterctl copy rebuild {} --node {}",
        settings_.resource, settings_.replication.node);
    // After a failover, the good copy could be rebuilt from this one. But without a primary, an operator must be able to choose
    // this copy.
    if (status.connected) state.id = 0;
}

void TableProbe::forget() {
    round_.cancel();
    last_ = {};
    has_seen_all_ = false;
    due_ = long_ago;
}

}  // namespace clusterd::mariadb
