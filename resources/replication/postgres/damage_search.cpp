#include "resources/replication/postgres/damage_search.hpp"

#include "clusterd/platform/os/clock.hpp"
#include "clusterd/platform/os/files.hpp"
#include "resources/replication/log_clues.hpp"
#include "resources/replication/postgres/local_server.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <fcntl.h>
#include <unistd.h>
#include <sstream>
#include <utility>

namespace clusterd::postgres {
namespace {

constexpr std::int64_t searched_log_tail = 32 << 10;
constexpr Duration damage_query_timeout = std::chrono::seconds(8);
constexpr char const* timeout_state = "57014";

// The search's own errors must not become clues.
constexpr char const* damage_search_options = "-c role=none -c log_min_messages=fatal";
constexpr char const* damage_search_settings =
    "SET statement_timeout = 5000; SET lock_timeout = 200; SET max_parallel_workers_per_gather = 0; "
    "SET constraint_exclusion = off; SET enable_bitmapscan = off; SET default_transaction_read_only = on";

// Planning a query can run the functions of a table's indexes and statistics, so a table that has a user's is left out.
constexpr std::string_view named_relations_query = R"(
    SELECT string_agg(oid::text, ' ') FROM (
        SELECT c.oid FROM pg_class c LEFT JOIN pg_index own ON own.indexrelid = c.oid
        WHERE c.relpersistence = 'p' AND c.relkind IN ('r', 'm', 't', 'S', 'i') AND (NOT c.relisshared OR current_database() = 'postgres')
        AND (pg_relation_filepath(c.oid) = ANY('{{{0}}}') OR c.relkind = 'i' AND c.relname = ANY('{{{0}}}'))
        AND NOT EXISTS (SELECT FROM pg_depend d
            WHERE d.refclassid IN ('pg_proc'::regclass, 'pg_operator'::regclass, 'pg_type'::regclass) AND d.objid IN (
                SELECT indexrelid FROM pg_index WHERE indrelid = coalesce(own.indrelid, c.oid)
                UNION ALL SELECT oid FROM pg_statistic_ext WHERE stxrelid = coalesce(own.indrelid, c.oid)))
        ORDER BY pg_relation_filepath(c.oid) = ANY('{{{0}}}') DESC LIMIT 20) named)";

// The last value is a column by whose order the planner reads this index, if there is one.
constexpr char const* relation_query = R"(
    SELECT pg_relation_filepath(c.oid), c.relname, coalesce(i.indrelid, c.oid)::regclass, c.relkind = 'i',
           (SELECT quote_ident(a.attname) FROM pg_attribute a, pg_opclass o, pg_am m
            WHERE a.attrelid = i.indrelid AND a.attnum = i.indkey[0] AND a.attcollation = i.indcollation[0]
            AND o.oid = i.indclass[0] AND o.opcdefault AND m.oid = c.relam AND m.amname = 'btree'
            AND i.indoption[0] IN (0, 3) AND i.indpred IS NULL AND i.indisvalid)
    FROM pg_class c LEFT JOIN pg_index i ON i.indexrelid = c.oid WHERE c.oid = )";

bool shows_corruption(std::string const& sqlstate) {
    return sqlstate == "XX001" || sqlstate == "XX002";
}

// A superuser is denied access only by the operating system.
bool shows_damaged_file(std::string const& sqlstate) {
    return shows_corruption(sqlstate) || sqlstate == "58P01" || sqlstate == "58030" || sqlstate == "42501";
}

class DamageSearcher {
public:
    DamageSearcher(Installation const& installation, Clues const& clues) : installation_(installation), clues_(clues) {
        for (std::string const& clue : clues)
            if (is_clue_number(clue)) pages_.push_back(clue);
    }

    DamageFinding run() {
        auto const listed = open(catalog_, "postgres")
                                ? ask(catalog_, "SELECT string_agg(oid::text, ' ') FROM pg_database WHERE datallowconn")
                                : Error{"no connection"};
        if (!listed && !is_damaged()) return {};
        std::istringstream ids(listed ? listed->text(0) : "");
        for (std::string id; !is_damaged() && ids >> id;)
            if (may_be_in(id)) search_database(id);
        return is_complete_ || is_damaged() || found_.verdict == Verdict::sound ? found_ : DamageFinding{};
    }

private:
    using Verdict = DamageFinding::Verdict;

    bool is_damaged() const { return found_.verdict == Verdict::damaged; }

    bool may_be_in(std::string const& database) const {
        return std::ranges::any_of(clues_, [&](std::string const& clue) {
            return clue.starts_with("base/") ? clue.starts_with("base/" + database + "/") : !is_clue_number(clue);
        });
    }

    void note_damage(std::string const& error, std::string const& sqlstate) {
        found_ = {.verdict = Verdict::damaged, .error = fmt::format("{} ({})", printable_line(error), sqlstate), .part = clues_};
    }

    // Another error of a login may be lasting, and says nothing about the files.
    bool open(PostgresSession& session, std::string const& database) {
        if (log_in_locally(session, installation_,
                           {{"dbname", database}, {"application_name", "clusterd-check"}, {"options", damage_search_options}},
                           boot_now() + damage_query_timeout, /*verbose=*/true))
            return static_cast<bool>(ask(session, damage_search_settings));
        ServerError const error = login_error_in(session.failure().text);
        if (shows_corruption(error.sqlstate)) note_damage(error.text, error.sqlstate);
        if (error.sqlstate.empty() || error.sqlstate.starts_with("53") || error.sqlstate.starts_with("57")) is_complete_ = false;
        return false;
    }

    Result<PostgresRow> ask(PostgresSession& session, std::string const& statement) {
        auto row = session.query(statement, boot_now() + damage_query_timeout);
        if (row) return row;
        if (shows_damaged_file(session.failure().sqlstate)) note_damage(session.failure().text, session.failure().sqlstate);
        if (!session.is_open() || session.failure().sqlstate == "55P03") is_complete_ = false;
        return row;
    }

    void search_database(std::string const& id) {
        auto const name = ask(catalog_, "SELECT datname FROM pg_database WHERE oid = " + id);
        PostgresSession other;
        if (!name || !name->exists || (name->text(0) != "postgres" && !open(other, name->text(0)))) return;
        PostgresSession& session = other.is_open() ? other : catalog_;
        auto const listed = ask(session, fmt::format(named_relations_query, fmt::format("\"{}\"", fmt::join(clues_, "\",\""))));
        std::istringstream ids(listed ? listed->text(0) : "");
        for (std::string relation; !is_damaged() && ids >> relation;)
            if (auto const row = ask(session, relation_query + relation); row && row->exists) read_relation(session, *row);
    }

    // Ordinary errors name indexes too, so only a relation whose file is named is read whole.
    std::vector<std::string> readings_of(PostgresRow const& relation) const {
        std::string const table = relation.text(2), column = relation.text(4);
        std::string const by_table = "SET enable_seqscan = on; SET enable_indexscan = off; SELECT count(*) FROM ONLY " + table;
        std::vector<std::string> statements{"SELECT FROM ONLY " + table + " LIMIT 0"};
        if (!relation.is_true(3)) {
            for (std::string const& page : pages_) statements.push_back(fmt::format("{} WHERE ctid = '({},1)'", by_table, page));
            statements.push_back(by_table);
        } else if (!column.empty()) {
            for (char const* const rest : {"LIMIT 1", "DESC LIMIT 1", "OFFSET 0"})
                statements.push_back(
                    fmt::format("SET enable_seqscan = off; SET enable_indexscan = on; SELECT count(*) FROM (SELECT FROM ONLY {} "
                                "ORDER BY {} {}) r",
                                table, column, rest));
            if (!clues_.contains(relation.text(0))) statements.pop_back();
        }
        return statements;
    }

    void read_relation(PostgresSession& session, PostgresRow const& relation) {
        for (std::string const& statement : readings_of(relation)) {
            if (ask(session, statement) || session.failure().sqlstate == timeout_state) continue;
            if (!is_damaged()) return;
            found_.part = Clues(pages_.begin(), pages_.end());
            found_.part.insert(relation.text(clues_.contains(relation.text(0)) ? 0 : 1));
            return;
        }
        found_.verdict = Verdict::sound;
    }

    Installation const& installation_;
    Clues const& clues_;
    std::vector<std::string> pages_;
    PostgresSession catalog_;
    DamageFinding found_{.verdict = Verdict::nothing_named};
    bool is_complete_ = true;
};

// With logging_collector, the first line of this file is "FORMAT PATH".
std::string present_log_file(Installation const& installation) {
    std::string const collected = installation.data.read("current_logfiles");
    std::string const line = collected.substr(0, collected.find('\n'));
    if (line.empty()) return installation.log_file();
    std::string const path = line.substr(line.find(' ') + 1);
    return path.starts_with('/') ? path : installation.data.path() + "/" + path;
}

}  // namespace

Clues LogReader::new_clues(Installation const& installation) {
    std::string const path = present_log_file(installation);
    ActingAs const acting(installation.data.owner());
    UniqueFd const log(open(path.c_str(), O_RDONLY | O_NONBLOCK | O_CLOEXEC | O_NOCTTY));
    std::int64_t const size = log ? lseek(log.get(), 0, SEEK_END) : -1;
    if (size < 0) return {};
    if (path != path_ || size < offset_) offset_ = path_.empty() ? size : 0;
    path_ = path;
    std::int64_t const first = std::max(std::exchange(offset_, size), size - searched_log_tail);
    if (first == size || lseek(log.get(), first, SEEK_SET) < 0) return {};
    auto const text = os::read_up_to(log.get(), static_cast<std::size_t>(size - first));
    return text ? clues_in_postgres_log(*text) : Clues{};
}

DamageFinding search_for_damage(Installation const& installation, Clues const& clues) {
    return DamageSearcher(installation, clues).run();
}

}  // namespace clusterd::postgres
