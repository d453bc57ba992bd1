#include "resources/replication/postgres/database_sweep.hpp"

#include "clusterd/platform/os/clock.hpp"
#include "resources/replication/postgres/local_server.hpp"

#include <fmt/format.h>

#include <fcntl.h>
#include <unistd.h>
#include <algorithm>
#include <cerrno>
#include <set>
#include <sstream>
#include <thread>
#include <utility>

namespace clusterd::postgres {
namespace {

constexpr Duration sweep_login_timeout = std::chrono::seconds(3);
constexpr Duration sweep_query_timeout = std::chrono::seconds(30);
constexpr Duration defect_confirmation_pause = std::chrono::milliseconds(300);
constexpr char const* invalid_parameter_state = "22023";  // The server gives this state for an ICU locale that it lacks.

// These queries take no lock on a user's table, so they cannot delay the replay.
constexpr char const* relation_files_query = R"(
    WITH file AS MATERIALIZED (SELECT oid, pg_relation_filepath(oid) AS path FROM pg_class WHERE relpersistence = 'p')
    SELECT (SELECT format('the file %s of %s is missing', path, oid::regclass) FROM file
            WHERE path IS NOT NULL AND (pg_stat_file(path, true)).size IS NULL ORDER BY oid LIMIT 1),
           string_agg(DISTINCT left(path, -strpos(reverse(path), '/')), ' ') FROM file)";

constexpr char const* missing_tablespace_query = R"(
    SELECT format('the tablespace %I is missing from %s', spcname, pg_tablespace_location(oid)) FROM pg_tablespace
    WHERE spcname !~ '^pg_' AND NOT EXISTS (SELECT FROM pg_ls_dir('pg_tblspc/' || oid, true, false) f WHERE f ~ '^PG_') LIMIT 1)";

struct Dependency {
    char const* list;   // Gives the ids.
    char const* probe;  // Gives the name of one, and a statement that uses it.
    char const* kind;
    bool is_locale;
};

// The libraries of the built-in objects belong to the server's package.
constexpr Dependency database_dependencies[] = {
    {"SELECT string_agg(id::text, ' ') FROM (SELECT min(oid::int8) id FROM pg_proc WHERE oid >= 16384 AND probin IS NOT NULL "
     "GROUP BY probin) p",
     "SELECT probin, format('LOAD %L', probin) FROM pg_proc WHERE oid = ", "library", false},
    {"SELECT string_agg(DISTINCT refobjid::text, ' ') FROM pg_depend WHERE refclassid = 'pg_collation'::regclass",
     "SELECT collname, format('SELECT %L < %L COLLATE %s', 'a', 'b', oid::regcollation) FROM pg_collation WHERE oid = ",
     "collation", true},
};

// Connection limits, shutdowns, conflicts with the replay and pg_hba.conf say nothing about a database.
bool blames_database(std::string const& sqlstate) {
    constexpr std::string_view innocent[] = {"08", "28", "40", "53", "57"};
    return !sqlstate.empty() && std::ranges::none_of(innocent, [&](std::string_view kind) { return sqlstate.starts_with(kind); });
}

class Sweeper {
public:
    Sweeper(Installation const& installation, std::atomic<bool> const& cancelled)
        : installation_(installation), cancelled_(cancelled) {}

    DatabaseSweep run() {
        auto const listed =
            log_in(catalog_, "postgres")
                ? ask(catalog_, "SELECT string_agg(oid::text, ' ' ORDER BY oid) FROM pg_database WHERE datallowconn")
                : Error{"no connection"};
        if (!listed) return {.defects = {}, .is_complete = false};
        std::istringstream ids(listed->text(0));
        for (std::uint64_t id = 0; !cancelled_ && ids >> id;) keep_lasting([this, id] { check_database(id); });
        keep_lasting([this] { check_tablespaces(); });
        return sweep_;
    }

private:
    // The replay may just be dropping an object, so a defect counts only if it is found twice.
    void keep_lasting(std::function<void()> const& check) {
        check();
        if (found_.empty()) return;
        std::vector<DatabaseDefect> const first = std::exchange(found_, {});
        if (std::ranges::any_of(first, [](DatabaseDefect const& each) { return each.leftover.empty(); }))
            std::this_thread::sleep_for(defect_confirmation_pause);
        check();
        for (DatabaseDefect const& each : std::exchange(found_, {}))
            if (std::ranges::count(first, each) != 0) sweep_.defects.push_back(each);
    }

    Result<Done> log_in(PostgresSession& session, std::string const& database) const {
        return log_in_locally(session, installation_,
                              {{"dbname", database}, {"application_name", "clusterd-check"}, {"options", "-c role=none"}},
                              boot_now() + sweep_login_timeout, /*verbose=*/true);
    }

    Result<PostgresRow> ask(PostgresSession& session, std::string const& statement) {
        auto row = session.query(statement, boot_now() + sweep_query_timeout, [this] { return cancelled_.load(); });
        if (!row && !blames_database(session.failure().sqlstate)) sweep_.is_complete = false;
        return row;
    }

    std::string repair_advice() const {
        return fmt::format(
            "Check that the disks on {} are mounted, and that {} owns the files. A replica with damaged files needs "
            "'clusterctl copy rebuild {} --node {}'.",
            installation_.pair.node, installation_.data.owner().name, installation_.resource, installation_.pair.node);
    }

    void blame(std::string const& database, std::string const& cause) {
        found_.push_back({fmt::format("the database {} cannot be read: {}", database, printable_line(cause)), repair_advice()});
    }

    void judge_login(std::string const& database, ServerError const& error) {
        // A password may be required for any database but `postgres`.
        if (error.sqlstate.starts_with("53") || error.sqlstate.starts_with("57")) sweep_.is_complete = false;
        if (!blames_database(error.sqlstate)) return;
        DatabaseDefect& defect = found_.emplace_back();
        defect.text = fmt::format("the database {} cannot be opened: {}", database, error.text);
        defect.is_locale = error.sqlstate == invalid_parameter_state || error.text.find("setlocale()") != std::string::npos;
        defect.next = defect.is_locale ? fmt::format("Install that locale on {}.", installation_.pair.node)
                                       : "Install any missing library. " + repair_advice();
    }

    void check_database(std::uint64_t id) {
        auto const row = ask(
            catalog_, fmt::format("SELECT datname, quote_ident(datname), datconnlimit = -2 FROM pg_database WHERE oid = {}", id));
        if (!row || !row->exists) return;
        std::string const database = printable_line(row->text(1));
        if (row->is_true(2))
            return found_.push_back({"the database " + database + " is invalid, because DROP DATABASE has not finished",
                                     "Run this on the primary: DROP DATABASE " + database + ";"});
        PostgresSession other;
        PostgresSession& session = row->text(0) == "postgres" ? catalog_ : other;
        if (!session.is_open() && !log_in(session, row->text(0))) {
            if (session.failure().kind != PostgresSession::Failure::Kind::library) sweep_.is_complete = false;
            return judge_login(database, login_error_in(session.failure().text));
        }
        check_files(session, database);
        for (Dependency const& kind : database_dependencies) check_dependencies(session, database, kind);
    }

    // The server opens each file for writing, even to read it.
    std::string first_forbidden_file(std::string const& directory) const {
        std::vector<std::string> const names = installation_.data.list(directory);
        ActingAs const acting(installation_.data.owner());
        for (std::string const& name : names) {
            if (name.find_first_of("0123456789") != 0) continue;
            std::string path = fmt::format("{}/{}/{}", installation_.data.path(), directory, name);
            if (faccessat(AT_FDCWD, path.c_str(), R_OK | W_OK, AT_EACCESS) != 0 && (errno == EACCES || errno == EROFS)) return path;
        }
        return {};
    }

    void check_files(PostgresSession& session, std::string const& database) {
        auto const row = ask(session, relation_files_query);
        if (!row && blames_database(session.failure().sqlstate)) blame(database, session.failure().text);
        if (!row) return;
        if (!row->text(0).empty()) return blame(database, row->text(0));
        std::istringstream directories(row->text(1));
        for (std::string directory; directories >> directory;) {
            if (directory == "global" && &session != &catalog_) continue;
            if (std::string const file = first_forbidden_file(directory); !file.empty())
                return blame(database, fmt::format("the user {} may not read and write {}", installation_.data.owner().name, file));
        }
    }

    // A library that is present may still refuse to be loaded by a command, which is no defect.
    void check_dependencies(PostgresSession& session, std::string const& database, Dependency const& kind) {
        auto const listed = ask(session, kind.list);
        std::istringstream ids(listed ? listed->text(0) : "");
        for (std::uint64_t id = 0; ids >> id;) {
            auto const probe = ask(session, kind.probe + std::to_string(id));
            if (!probe || !probe->exists || loaded_.contains(probe->text(1))) continue;
            if (ask(session, probe->text(1))) {
                if (!kind.is_locale) loaded_.insert(probe->text(1));
                continue;
            }
            std::string const state = session.failure().sqlstate;
            if (kind.is_locale ? !blames_database(state) : !state.starts_with("58") && state != "42501") continue;
            found_.push_back({fmt::format("the database {} cannot use the {} {}: {}", database, kind.kind,
                                          printable_line(probe->text(0)), printable_line(session.failure().text)),
                              fmt::format("Install that {} on {}.", kind.is_locale ? "locale" : "library", installation_.pair.node),
                              short_digest(probe->text(0)), kind.is_locale});
        }
    }

    void check_tablespaces() {
        auto const row = ask(catalog_, missing_tablespace_query);
        if (row && row->exists) found_.push_back({printable_line(row->text(0)), repair_advice()});
    }

    // Both nodes must get the same value, whichever compiler has built their programs.
    static std::string short_digest(std::string const& text) {
        std::uint32_t sum = 0;
        for (char const letter : text) sum = sum * 131U + static_cast<unsigned char>(letter);
        return fmt::format("{:08x}", sum);
    }

    Installation const& installation_;
    std::atomic<bool> const& cancelled_;
    PostgresSession catalog_;
    std::set<std::string> loaded_;
    std::vector<DatabaseDefect> found_;
    DatabaseSweep sweep_;
};

}  // namespace

DatabaseSweep sweep_databases(Installation const& installation, std::atomic<bool> const& cancelled) {
    return Sweeper(installation, cancelled).run();
}

}  // namespace clusterd::postgres
