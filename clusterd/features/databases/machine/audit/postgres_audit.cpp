// The audit of PostgreSQL. It reads only catalogues, and locks none of the user's tables.
#include "clusterd/core/model/text.hpp"
#include "clusterd/features/databases/machine/audit/report.hpp"
#include "clusterd/features/databases/machine/programs.hpp"
#include "clusterd/platform/machine/system.hpp"
#include "clusterd/platform/machine/texts.hpp"
#include "config/file_sets.hpp"
#include "config/text/values.hpp"

#include <array>
#include <filesystem>
#include <set>
#include <stdexcept>

namespace clusterd::machine {
namespace {

// Each row of the queries has a tag, a name and a detail. These tags name an object with a problem.
std::map<std::string, AuditRule> const& postgres_rules() {
    static std::map<std::string, AuditRule> const rules{
        {"changed", changed_settings},
        {"unflushed", unflushed_commits},
        {"torn", torn_pages},
        {"several", several_databases},
        {"unlogged",
         {"unlogged-tables", AuditWeight::risk, "A move, a failover or a crash empties these unlogged tables",
          "To keep a table's rows, run ALTER TABLE NAME SET LOGGED.", true}},
        {"sequence",
         {"unlogged-sequences", AuditWeight::risk, "These unlogged sequences begin again after a move, a failover or a crash",
          "Run ALTER SEQUENCE NAME SET LOGGED.", true}},
        {"foreign",
         {"external-tables", AuditWeight::risk,
          "These foreign tables read a file or a program of the node, which is not replicated",
          "Load the rows into ordinary tables, or keep the files equal with <files>."}},
        {"unconfirmed",
         {"asynchronous-commits", AuditWeight::risk,
          "A failover can lose acknowledged commits of these roles or databases, which set synchronous_commit",
          "Run ALTER ROLE or ALTER DATABASE with RESET synchronous_commit."}},
        {"stale",
         {"changed-collations", AuditWeight::risk,
          "Indexes on text may be wrong, because this node has another version of these collations than the data was sorted with",
          "Run REINDEX DATABASE, and then ALTER DATABASE NAME REFRESH COLLATION VERSION or ALTER COLLATION NAME REFRESH "
          "VERSION."}}};
    return rules;
}

constexpr AuditRule inner_tablespaces{"inner-tablespaces", AuditWeight::obstacle,
                                      "A replica cannot be built with these tablespaces inside the data directory",
                                      "Move their objects with ALTER ... SET TABLESPACE, and drop them.", true};
constexpr AuditRule own_standby_names{"synchronous-standbys", AuditWeight::note, "clusterd replaces synchronous_standby_names",
                                      "Commits will wait for the other node, and for no other replica."};

// The folders come first, because later rows refer to them. A setting in a file may be waiting for a restart.
constexpr char const* postgres_server_query = R"(
    SELECT 'folder', name, setting FROM pg_config WHERE name IN ('PKGLIBDIR', 'SHAREDIR', 'BINDIR');
    SELECT 'folder', 'libraries', current_setting('dynamic_library_path');
    SELECT 'listen', current_setting('listen_addresses'), coalesce(
        (SELECT setting FROM pg_file_settings WHERE lower(name) = 'listen_addresses' ORDER BY seqno DESC LIMIT 1), 'localhost');
    SELECT 'trusted', format('line %s of pg_hba.conf has the method %s', line_number, auth_method),
        CASE WHEN netmask IN ('255.255.255.255', 'ffff:ffff:ffff:ffff:ffff:ffff:ffff:ffff') THEN 'one host' ELSE '' END
        FROM pg_hba_file_rules WHERE type <> 'local' AND auth_method IN ('trust', 'ident')
        AND address !~ '^(127[.][0-9.]+|::1|localhost|samehost)$';
    SELECT 'setting', lower(name), value FROM (
        SELECT name, setting FROM pg_settings WHERE source <> 'client'
        UNION SELECT name, setting FROM pg_file_settings WHERE applied OR error IS NOT NULL AND name IS NOT NULL
        UNION SELECT split_part(c, '=', 1), substr(c, strpos(c, '=') + 1) FROM pg_db_role_setting, unnest(setconfig) c
    ) s (name, value) WHERE value <> '' AND (name !~ '^ssl_' OR current_setting('ssl')::bool) ORDER BY 2, 3;
    SELECT DISTINCT 'setting', 'include', sourcefile FROM pg_file_settings WHERE sourcefile IS NOT NULL;
    SELECT 'library', plugin, 'slot ' || slot_name FROM pg_replication_slots WHERE plugin IS NOT NULL;
    SELECT 'tablespace', pg_tablespace_location(oid), spcname FROM pg_tablespace WHERE oid >= 16384;
    SELECT 'unconfirmed', concat_ws(' in ', 'role ' || quote_ident(rolname), 'database ' || quote_ident(datname)), substr(c, 20)
        FROM pg_db_role_setting s LEFT JOIN pg_roles r ON r.oid = setrole LEFT JOIN pg_database d ON d.oid = setdatabase,
        unnest(setconfig) c WHERE c ~* '^synchronous_commit=(off|false|no|0|local|remote_write)$';
    SELECT 'database locale', unnest(ARRAY[datcollate, datctype]), 'database ' || datname FROM pg_database WHERE datallowconn;
    SELECT 'order ' || datlocprovider::text, datcollate, 'database ' || datname FROM pg_database WHERE datallowconn;
    SELECT 'database', datname, '' FROM pg_database WHERE datallowconn AND datconnlimit <> -2 ORDER BY oid DESC;)";

// The values are those of resources/replication/postgres/launch.cpp.
constexpr char const* postgres_changes_query = R"(
    SELECT 'changed', name || '=' || value, '' FROM (VALUES ('listen_addresses', '*'), ('hot_standby', 'on'), ('wal_log_hints', 'on'),
        ('restart_after_crash', 'off'), ('recovery_init_sync_method', 'syncfs'), ('wal_retrieve_retry_interval', '1s'),
        ('wal_receiver_timeout', '10s'), ('wal_level', replace(current_setting('wal_level'), 'minimal', 'replica')),
        ('max_wal_senders', greatest(current_setting('max_wal_senders')::int, 6)::text),
        ('max_replication_slots', coalesce(nullif(current_setting('max_replication_slots'), '0'), '10'))
    ) s (name, value) WHERE current_setting(name, true) <> value;
    SELECT 'changed', 'synchronous_standby_names', '';
    SELECT CASE name WHEN 'full_page_writes' THEN 'torn' ELSE 'unflushed' END, name || '=off', '' FROM pg_settings
        WHERE name IN ('fsync', 'synchronous_commit', 'full_page_writes') AND setting = 'off';
    WITH own AS (SELECT datname FROM pg_database WHERE oid >= 16384)
    SELECT 'several', datname, '' FROM own WHERE (SELECT count(*) FROM own) > 1;)";

// Objects from number 16384 on are the user's. The sequence of an unlogged table's column shares the table's fate.
constexpr char const* postgres_database_query = R"(
    SELECT CASE relkind WHEN 'S' THEN 'sequence' ELSE 'unlogged' END, format('%I.%s', current_database(), c.oid::regclass), ''
        FROM pg_class c WHERE relpersistence = 'u' AND (relkind = 'r' OR relkind = 'S' AND NOT EXISTS (
            SELECT FROM pg_depend JOIN pg_class t ON t.oid = refobjid WHERE classid = 'pg_class'::regclass AND objid = c.oid
            AND refclassid = 'pg_class'::regclass AND t.relpersistence = 'u')) ORDER BY relpages DESC, 2;
    SELECT 'foreign', format('%I.%s', current_database(), ftrelid::regclass), '' FROM pg_foreign_table
        WHERE EXISTS (SELECT FROM unnest(ftoptions) o WHERE o ~ '^(filename|program)=') ORDER BY 2;
    SELECT 'extension', extname, '' FROM pg_extension WHERE extname <> 'plpgsql';
    SELECT 'library', probin, format('function %I.%I', current_database(), min(proname)) FROM pg_proc
        WHERE oid >= 16384 AND probin IS NOT NULL GROUP BY probin;
    SELECT DISTINCT 'dictionary', m[2] || CASE m[1] WHEN 'dictfile' THEN '.dict' WHEN 'afffile' THEN '.affix' WHEN 'stopwords'
        THEN '.stop' WHEN 'synonyms' THEN '.syn' ELSE '.rules' END, dictname FROM pg_ts_dict,
        regexp_matches(dictinitoption, '(dictfile|afffile|stopwords|synonyms|rules) = ''(\w+)''', 'g') m WHERE oid >= 16384;
    SELECT 'dictionary', substring(dictinitoption FROM 'dictfile = ''(\w+)''') || '.ths', dictname FROM pg_ts_dict
        WHERE oid >= 16384 AND dictinitoption ~ 'dictfile = .*dictionary = |dictionary = .*dictfile = ';
    WITH used AS (SELECT * FROM pg_collation WHERE collprovider IN ('c', 'i') AND oid IN (
        SELECT refobjid FROM pg_depend WHERE refclassid = 'pg_collation'::regclass
        UNION SELECT attcollation FROM pg_attribute WHERE attcollation NOT IN (0, 100, 950)))
    SELECT tag, name, detail FROM used, format('collation %I in %I', collname, current_database()) purpose, LATERAL (VALUES
        ('order ' || collprovider::text, coalesce(collcollate, ''), purpose), ('locale', collcollate, purpose),
        ('locale', collctype, purpose),
        ('stale', CASE WHEN collversion <> pg_collation_actual_version(oid) THEN purpose END, 'was ' || collversion)
    ) v (tag, name, detail) WHERE name IS NOT NULL;
    SELECT 'stale', 'database ' || quote_ident(datname), 'was ' || datcollversion FROM pg_database
        WHERE datname = current_database() AND datcollversion <> pg_database_collation_actual_version(oid);)";

std::string postgres_programs_of(PackagedDatabase const& server) {
    return server.program.empty() ? layouts::DebianCluster{server.series, ""}.programs() : server.program;
}

class PostgresAuditor {
public:
    PostgresAuditor(AuditedServer const& audited, AuditReport& report)
        : audited_(audited), server_(audited.server), report_(report) {}

    void run() {
        report_.need({NeedKind::architecture, "the processor"});
        if (!audited_.is_managed) read("postgres", postgres_changes_query);
        read("postgres", postgres_server_query);
        auto const deadline = std::chrono::steady_clock::now() + std::chrono::minutes(4);
        for (std::string const& database : databases_) {
            if (std::chrono::steady_clock::now() > deadline) throw std::runtime_error("reading all databases takes over 4 minutes");
            try {
                read(database, postgres_database_query);
            } catch (std::runtime_error const& error) {
                report_.result.error = error.what();
            }
        }
    }

private:
    // The options override what a database's owner may have set. The fifth line of postmaster.pid is the socket's directory.
    ToolCall psql(std::string const& database, char const* statements) const {
        std::string const lock_file = text_of_file(server_.data + "/postmaster.pid");
        auto const lines = split_lines(lock_file);
        if (lines.size() < 5 || lines[4].empty()) throw std::runtime_error("the server has no Unix socket");
        std::string options =
            "-c search_path=pg_catalog -c role=none -c default_transaction_read_only=on -c statement_timeout=50s -c jit=off "
            "-c lock_timeout=5s -c max_parallel_workers_per_gather=0 -c log_statement=none -c log_min_duration_statement=-1 "
            "-c standard_conforming_strings=on -c quote_all_identifiers=off -c default_transaction_isolation=read\\ committed";
        if (auto const major = parse_integer(server_.series); major && *major >= 17) options += " -c event_triggers=off";
        return {.argv = {postgres_programs_of(server_) + "/psql", "-XqAtwz0", "-v", "ON_ERROR_STOP=1", "-v", "VERBOSITY=terse"},
                .user = server_.user,
                .input = statements,
                .environment = {"PGHOST=" + std::string(lines[4]), "PGPORT=" + server_.port, "PGDATABASE=" + database,
                                "PGOPTIONS=" + options, "PGCLIENTENCODING=SQL_ASCII", "PGPASSFILE=/nonexistent",
                                "PGAPPNAME=clusterd-audit", "PGCONNECT_TIMEOUT=10"},
                .max_output = 64U << 20U};
    }

    // Every value ends with a zero byte, which no name contains.
    void read(std::string const& database, char const* statements) {
        std::string const output = run_database_tool(psql(database, statements));
        std::array<std::string, 3> row;
        std::size_t column = 0;
        for (std::size_t start = 0, end = 0; (end = output.find('\0', start)) != std::string::npos; start = end + 1) {
            row[column] = output.substr(start, end - start);
            column = (column + 1) % row.size();
            if (column == 0) take(row[0], row[1], row[2]);
        }
    }

    void take(std::string const& tag, std::string const& name, std::string const& detail) {
        if (postgres_rules().contains(tag)) report_.add(postgres_rules().at(tag), name, detail);
        if (tag == "listen") report_.listens_on(words_between(audited_.is_managed ? detail : name, ", "));
        // A running pair is not warned about a single host that its administrator has named.
        if (tag == "trusted" && (detail.empty() || !audited_.is_managed))
            report_.admits_without_password(name, "Use the method scram-sha-256 there.");
        if (tag == "folder") folders_[name] = detail;
        if (tag == "database") databases_.push_back(name);
        if (tag == "setting") take_setting(name, detail);
        if (tag == "library") need_library(name, detail, false);
        if (tag == "extension") need_shared_file("extension/" + name + ".control", "extension " + name);
        if (tag == "dictionary") need_shared_file("tsearch_data/" + name, "dictionary " + detail);
        if (tag.ends_with("locale")) report_.need({NeedKind::locale, name, detail, tag == "database locale"});
        if (tag == "order i") report_.need({NeedKind::icu, folders_["BINDIR"] + "/postgres", detail});
        if (tag == "order c" && name != "C" && name != "POSIX" && !name.starts_with("C."))
            report_.need({NeedKind::collation, name, detail});
        if (tag == "tablespace") take_tablespace(name, detail);
    }

    void take_tablespace(std::string const& path, std::string const& name) {
        if (lies_within(path, server_.data))
            report_.add(inner_tablespaces, name, path);
        else if (path.starts_with('/'))
            report_.need({NeedKind::directory, path, "tablespace " + name, true});
    }

    void take_setting(std::string const& name, std::string const& value) {
        static std::set<std::string> const files{"ssl_cert_file",      "ssl_key_file", "ssl_ca_file", "ssl_crl_file",
                                                 "ssl_dh_params_file", "hba_file",     "ident_file",  "include"};
        static std::set<std::string> const commands{"archive_command", "restore_command", "ssl_passphrase_command"};
        if (files.contains(name)) need_outside(NeedKind::file, value, name, true);
        if (commands.contains(name)) need_command(value, name);
        if (name == "krb_server_keyfile") need_outside(NeedKind::file, value.substr(value.find(':') + 1), name, false);
        if (name == "log_directory" || name == "ssl_crl_dir") need_outside(NeedKind::directory, value, name, false);
        if (name.starts_with("lc_")) report_.need({NeedKind::locale, value, name, true});
        if (name == "timezone_abbreviations") need_shared_file("timezonesets/" + value, name);
        if (name == "timezone" || name == "log_timezone") {
            report_.need(value == "localtime" ? MachineNeed{NeedKind::time_zone, "the machine's time zone", name, true}
                                              : MachineNeed{NeedKind::file, "/usr/share/zoneinfo/" + value, name, true});
        }
        if (name.ends_with("_preload_libraries") || name == "archive_library")
            for (std::string const& library : words_between(value, ", \""))
                need_library(name.starts_with("local_") ? "$libdir/plugins/" + library : library, name, true);
        if (name == "synchronous_standby_names" && !audited_.is_managed && value.find("clusterd") == std::string::npos)
            report_.add(own_standby_names, value);
    }

    // A base backup brings the files in the data directory.
    void need_outside(NeedKind kind, std::string const& path, std::string const& purpose, bool vital) {
        if (path.starts_with('/') && !lies_within(path, server_.data)) report_.need({kind, path, purpose, vital});
    }

    void need_shared_file(std::string const& name, std::string const& purpose) {
        report_.need({NeedKind::content, folders_["SHAREDIR"] + "/" + name, purpose});
    }

    // A word that is no program or directory on either node is ignored later.
    void need_command(std::string const& command, std::string const& purpose) {
        for (std::string const& part : words_between(command, "&|;")) {
            auto const words = words_between(part, " \t\"'<>");
            if (!words.empty()) report_.need({NeedKind::program, words.front(), purpose});
            for (std::string const& word : words)
                if (word.find("%f") != std::string::npos)
                    need_outside(NeedKind::directory, std::filesystem::path(word).parent_path(), purpose, false);
        }
    }

    // It searches as the server does.
    void need_library(std::string const& name, std::string const& purpose, bool vital) {
        std::vector<std::string> places{name};
        if (name.find('/') == std::string::npos) {
            places = words_between(folders_["libraries"], ":");
            for (std::string& place : places) place += "/" + name;
        }
        for (std::string& path : places) {
            if (path.starts_with("$libdir")) path.replace(0, 7, folders_["PKGLIBDIR"]);
            std::error_code error;
            if (!std::filesystem::is_regular_file(path, error) && !path.ends_with(".so")) path += ".so";
            if (std::filesystem::exists(path, error) || &path == &places.back())
                return need_outside(NeedKind::library, path, purpose, vital);
        }
    }

    AuditedServer const& audited_;
    PackagedDatabase const& server_;
    AuditReport& report_;
    std::map<std::string, std::string> folders_;
    std::vector<std::string> databases_;
};

}  // namespace

void audit_postgres(AuditedServer const& audited, AuditReport& report) {
    PackagedDatabase const& server = audited.server;
    if (server.running) return PostgresAuditor(audited, report).run();
    os::RunResult const printed = try_database_tool(
        {{postgres_programs_of(server) + "/postgres", "-C", "listen_addresses", "-D", server.config}, server.user});
    report.listens_on(words_between(printed.success() ? printed.output : "", ", \n"));
}

}  // namespace clusterd::machine
