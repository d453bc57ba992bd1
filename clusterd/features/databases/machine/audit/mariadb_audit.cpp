// The audit of MariaDB. It reads the definitions of all tables, but opens only those without a key and those in memory.
#include "clusterd/core/model/text.hpp"
#include "clusterd/features/databases/machine/audit/report.hpp"
#include "clusterd/features/databases/machine/servers.hpp"
#include "clusterd/platform/machine/texts.hpp"
#include "config/file_sets.hpp"
#include "config/text/sizes.hpp"
#include "config/text/values.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <set>
#include <stdexcept>

namespace clusterd::machine {
namespace {

// A replica scans such a table once for each changed row, so changing all rows takes half a million steps at this size.
constexpr std::int64_t most_rows_without_key = 1000;
constexpr std::size_t most_opened_tables = 500;

constexpr AuditRule memory_rows{
    "memory-rows", AuditWeight::obstacle, "The adoption's restart would lose the rows of these MEMORY tables",
    "Run ALTER TABLE NAME ENGINE=InnoDB, which keeps the rows, or TRUNCATE a table whose rows you do not need.", true};
constexpr AuditRule unlogged_memory_tables{
    "memory-tables", AuditWeight::obstacle, "Without row logging, no replica is built while these MEMORY tables exist",
    "Run ALTER TABLE NAME ENGINE=InnoDB, or give every large table a key, so that binlog-format=\"row\" can be used.", true};
constexpr AuditRule logged_memory_tables{"volatile-tables", AuditWeight::note,
                                         "A restart of the primary empties these MEMORY tables",
                                         "To keep a table's rows, run ALTER TABLE NAME ENGINE=InnoDB."};
constexpr AuditRule unsafe_tables{
    "non-transactional-tables", AuditWeight::risk,
    "These tables have no transactions, so a failover can lose their latest writes or half of a statement",
    "Run ALTER TABLE NAME ENGINE=InnoDB.", true};
constexpr AuditRule external_tables{
    "external-tables", AuditWeight::risk,
    "These tables keep their rows outside the server, so the replica would lack them or repeat each write there",
    "Copy the rows into InnoDB tables, or make sure that both nodes reach the rows and that nobody writes to these tables.", true};
constexpr AuditRule unreadable_tables{"unreadable-tables", AuditWeight::risk,
                                      "The server cannot read the definitions of these tables, so they may not reach the replica",
                                      "SHOW CREATE TABLE NAME gives the cause. Load the missing engine, or drop the tables."};
constexpr AuditRule large_keyless_tables{
    "tables-without-key", AuditWeight::risk,
    "These tables have no primary key, so the replica scans them for each changed row, which can delay a failover by hours",
    "Add a key, as with ALTER TABLE NAME ADD COLUMN row_id BIGINT AUTO_INCREMENT PRIMARY KEY INVISIBLE.", true};
constexpr AuditRule small_keyless_tables{"small-tables-without-key", AuditWeight::note,
                                         "These tables have no primary key, which will slow the replica down if they grow",
                                         "Add a key before a table has more than 1000 rows."};
constexpr AuditRule outer_tables{"outer-files", AuditWeight::risk,
                                 "These tables or databases are stored outside the data directory, but a replica puts them inside",
                                 "Make sure that the data directory has room for them on both nodes, or move them there."};
constexpr AuditRule outer_system_files{"outer-system-files", AuditWeight::obstacle,
                                       "These options put the server's own files where a replica cannot be rebuilt",
                                       "Stop the server, move the files into the data directory, and remove the options."};
constexpr AuditRule replication_filters{"replication-filters", AuditWeight::obstacle,
                                        "These options keep writes from reaching the replica",
                                        "Remove them from the configuration files, and undo any SET GLOBAL.", true};
constexpr AuditRule inner_secrets{"keys-in-data-directory", AuditWeight::obstacle,
                                  "These files are in the data directory, where a rebuild of the replica does not keep them",
                                  "Move them beside the server's configuration in /etc, and correct the options."};
constexpr AuditRule unsaved_options{"unsaved-options", AuditWeight::obstacle,
                                    "The running server has these values, but its configuration files have others",
                                    "Put them into the files. A replica is built without the options in the server's unit."};
constexpr AuditRule query_logs{
    "query-logs", AuditWeight::risk,
    "This log stays on each node. If it has all queries, clusterd's checks soon push your records out of it",
    "Set server_audit_output_type = syslog, and server_audit_events = CONNECT,QUERY_DDL,QUERY_DCL,QUERY_DML_NO_SELECT.", true};

constexpr AuditRule statement_logging{"statement-logging", AuditWeight::note,
                                      "The replica repeats statements, which can give other results there than on the primary",
                                      "The tables' keys allow row logging, so add binlog-format=\"row\" to the resource."};
constexpr AuditRule own_gtid_domain{"gtid-domain", AuditWeight::note, "New transactions will be in GTID domain 0 instead",
                                    "Check any replica that filters by domain."};

// The second column is 1 for an account of one host. An account can have further ways to log in, which 'auth_or' lists.
constexpr char const* passwordless_accounts_query = R"sql(
    SELECT CONCAT(QUOTE(User), '@', QUOTE(Host)), Host REGEXP '^[^%_/]+$' FROM mysql.global_priv
    WHERE Host NOT REGEXP '^(127[.][0-9.%]+|::1|localhost|localhost[.]localdomain)$' AND Host <> @@hostname
    AND Priv NOT REGEXP '"(is_role|account_locked)": *true' AND (
        IFNULL(JSON_VALUE(Priv, '$.plugin'), '') IN ('', 'mysql_native_password', 'mysql_old_password')
        AND IFNULL(JSON_VALUE(Priv, '$.authentication_string'), '') = ''
        OR JSON_EXTRACT(Priv, '$.auth_or') REGEXP '"mysql_(native|old)_password"(, *"authentication_string": *"")? *[}]');)sql";

using MariadbRows = std::vector<std::vector<std::string>>;

std::map<std::string, std::string> const& options_that_shape_the_data() {
    static std::map<std::string, std::string> const defaults{{"lower_case_table_names", "0"}, {"innodb_page_size", "16384"}};
    return defaults;
}

// The names have underscores. A size such as 8k is given in bytes.
std::map<std::string, std::string> configured_mariadb_options(PackagedDatabase const& server) {
    std::vector<std::string> command{"my_print_defaults", "--mysqld"};
    std::error_code error;
    if (std::filesystem::is_regular_file(server.config, error))
        command.insert(command.begin() + 1, "--defaults-file=" + server.config);
    auto options = options_that_shape_the_data();
    for (std::string const& line : words_between(run_database_tool({command}), "\n")) {
        std::size_t const equals = line.find('=');
        std::string name(trim(line.substr(0, equals), "-"));
        std::ranges::replace(name, '-', '_');
        options[name.starts_with("loose_") ? name.substr(6) : name] = equals == std::string::npos ? "1" : line.substr(equals + 1);
    }
    std::string& page = options["innodb_page_size"];
    if (auto const size = parse_integer(std::string(trim_end(page, "kK"))); size && *size <= 64)
        page = std::to_string(*size * 1024);
    return options;
}

std::vector<std::string> mariadb_listening_places(std::map<std::string, std::string> options) {
    static std::set<std::string> const off{"", "0", "off", "OFF", "false", "FALSE"};
    if (!off.contains(options["skip_networking"])) return {};
    return words_between(options["bind_address"].empty() ? "*" : options["bind_address"], ", ");
}

// The client escapes tabs, line breaks and backslashes as a string literal does, so a value needs only its quotes doubled.
std::string mariadb_literal_of(std::string const& value) {
    std::string literal = "'";
    for (char const each : value) literal.append(each == '\'' ? 2 : 1, each);
    return literal + "'";
}

// Every row of the statements must have `columns` values, and only its last one may be empty.
MariadbRows rows_from_mariadb(ToolCall login, std::string const& statements, std::size_t columns) {
    login.argv.insert(login.argv.end(), {"--binary-mode", "--default-character-set=utf8mb4"});
    login.input =
        "SET sql_mode = '', lock_wait_timeout = 5, max_statement_time = 170, sql_log_off = 1, long_query_time = 1000, "
        "sql_select_limit = 18446744073709551615, sql_big_selects = 1, autocommit = 1;" +
        statements;
    login.timeout = std::chrono::minutes(3);
    login.max_output = 128U << 20U;
    std::string const output = run_database_tool(login);
    MariadbRows rows;
    for (std::string_view const line : split_lines(output)) rows.emplace_back(words_between(line, "\t")).resize(columns);
    return rows;
}

constexpr char const* active_filters_query =
    "SELECT LOWER(VARIABLE_NAME), VARIABLE_VALUE FROM information_schema.GLOBAL_VARIABLES WHERE VARIABLE_VALUE NOT IN ('', 'OFF') "
    "AND VARIABLE_NAME RLIKE '^((REPLICATE|BINLOG)_(WILD_)?(DO|IGNORE|REWRITE)_(DB|TABLE)|SLAVE_SKIP_ERRORS)$' ORDER BY 1;";

class MariadbAuditor {
public:
    MariadbAuditor(AuditedServer const& audited, AuditReport& report)
        : audited_(audited), server_(audited.server), report_(report), options_(configured_mariadb_options(server_)) {}

    void run() {
        report_.listens_on(mariadb_listening_places(options_));
        audit_options();
        audit_directory();
        if (!server_.running) {
            report_.result.allows_row_logging = server_.content == DatabaseContent::empty;
            return;
        }
        auto const login = mariadb_administrator(server_, audited_.root_password, audited_.password_file);
        if (!login) throw std::runtime_error("clusterd cannot log in to the server");
        login_ = *login;
        audit_accounts();
        audit_variables();
        if (!audited_.is_managed) preview_changes();
        audit_libraries();
        audit_tables();
    }

private:
    struct Table {
        std::string schema, name, engine;
        std::int64_t rows = -1, bytes = 0;

        std::string title() const { return schema + "." + name; }
        std::string size() const {
            return rows < 0 ? "size unknown" : fmt::format("about {} rows, {}", rows, disk_size_text(bytes));
        }
    };

    MariadbRows ask(std::string const& statements, std::size_t columns) const {
        return rows_from_mariadb(login_, statements, columns);
    }

    void audit_options() {
        static std::set<std::string> const paths{"innodb_data_home_dir",       "innodb_data_file_path", "innodb_log_group_home_dir",
                                                 "innodb_temp_data_file_path", "innodb_undo_directory", "aria_log_dir_path"};
        static std::set<std::string> const files{"ssl_cert", "ssl_key", "ssl_ca", "ssl_crl", "init_file"};
        for (auto const& [name, value] : options_) {
            bool const filters = name.find("_do_") != std::string::npos || name.find("_ignore_") != std::string::npos ||
                                 name == "replicate_rewrite_db";
            if ((filters && (name.starts_with("replicate_") || name.starts_with("binlog_"))) || name == "slave_skip_errors")
                report_.add(replication_filters, name, value);
            if (paths.contains(name) && value != "./" && (value.find('/') != std::string::npos || value.starts_with("..")))
                report_.add(outer_system_files, name, value);
            if (files.contains(name)) need_file(NeedKind::file, value, name);
            if (name == "file_key_management_filename" || name == "ft_stopword_file") need_file(NeedKind::content, value, name);
            if (name == "file_key_management_filekey" && value.starts_with("FILE:"))
                need_file(NeedKind::content, value.substr(5), name);
            if (options_that_shape_the_data().contains(name)) report_.need({NeedKind::option, name, "", true});
        }
        audit_directory_options();
    }

    void audit_directory_options() {
        for (char const* const name : {"secure_file_priv", "ssl_capath", "tmpdir"})
            for (std::string const& path : words_between(options_[name], ":"))
                if (path.starts_with('/') && !lies_within(path, server_.data))
                    report_.need({NeedKind::directory, path, name, true});
    }

    void need_file(NeedKind kind, std::string const& value, std::string const& option) {
        if (value.empty()) return;
        std::string const path = plain_path(std::filesystem::path(server_.data) / value);
        if (lies_within(path, server_.data))
            report_.add(inner_secrets, path, option);
        else
            report_.need({kind, path, option, true});
    }

    // InnoDB notes a DATA DIRECTORY in an .isl file, and the other engines use links. Asking the server would open each table.
    void audit_directory() {
        std::error_code error;
        std::filesystem::recursive_directory_iterator entry(server_.data, error);
        for (; !error && entry != std::filesystem::recursive_directory_iterator(); entry.increment(error)) {
            if (entry.depth() > 0 || entry->path().filename().string().starts_with('.')) entry.disable_recursion_pending();
            std::error_code ignored;
            bool const is_outside = entry->is_symlink(ignored) ? entry.depth() > 0 || entry->is_directory(ignored)
                                                               : entry->path().extension() == ".isl";
            if (is_outside) report_.add(outer_tables, entry->path().lexically_relative(server_.data).string());
        }
    }

    // A running pair is not warned about a single host that its administrator has named.
    void audit_accounts() {
        for (auto const& row : ask(passwordless_accounts_query, 2))
            if (row[1] != "1" || !audited_.is_managed)
                report_.admits_without_password("the account " + row[0], "Use ALTER USER to set a password, or DROP USER.");
    }

    void audit_variables() {
        for (auto const& row : ask(active_filters_query, 2))
            if (!options_.contains(row[0])) report_.add(replication_filters, row[0], row[1]);
        if (audited_.is_managed) report_.need({NeedKind::filter, "the running server's filters", "", true});
        if (ask("SELECT 1 FROM information_schema.GLOBAL_VARIABLES WHERE (VARIABLE_NAME, VARIABLE_VALUE) IN "
                "(('SERVER_AUDIT_LOGGING', 'ON'), ('SERVER_AUDIT_OUTPUT_TYPE', 'file'));",
                1)
                .size() == 2)
            report_.add(query_logs, "server_audit");
        auto const values = ask("SELECT @@lower_case_table_names, @@innodb_page_size, @@global.time_zone, @@global.gtid_domain_id, "
                                "@@global.binlog_format;",
                                5)
                                .at(0);
        if (values[3] != "0" && !audited_.is_managed) report_.add(own_gtid_domain, "gtid_domain_id=" + values[3]);
        log_format_ = values[4];
        if (values[0] != options_["lower_case_table_names"]) report_.add(unsaved_options, "lower_case_table_names", values[0]);
        if (values[1] != options_["innodb_page_size"]) report_.add(unsaved_options, "innodb_page_size", values[1]);
        if (values[2] == "SYSTEM") report_.need({NeedKind::time_zone, "the machine's time zone", "time_zone=SYSTEM"});
    }

    // The values are those of resources/replication/mariadb/settings.cpp.
    void preview_changes() {
        std::map<std::string, std::string> after{{"log_bin", "ON"},          {"sync_binlog", "1"},  {"log_slave_updates", "ON"},
                                                 {"gtid_strict_mode", "ON"}, {"bind_address", "*"}, {"skip_networking", "OFF"}};
        if (!options_.contains("log_bin")) after["log_bin_trust_function_creators"] = "ON";
        if (!options_["log_error"].starts_with('/')) after["log_error"] = server_.data + "/mariadbd.err";
        for (auto const& row : ask("SHOW GLOBAL VARIABLES;", 2)) {
            std::string const &name = row[0], &value = row[1];
            if (after.contains(name) && after.at(name) != value) report_.add(changed_settings, name + "=" + after.at(name));
            if (name == "innodb_flush_log_at_trx_commit" && (value == "0" || value == "2"))
                report_.add(unflushed_commits, name + "=" + value);
            if (name == "innodb_doublewrite" && value == "OFF") report_.add(torn_pages, name + "=" + value);
        }
        for (char const* const name : {"binlog_*", "expire_logs_days", "server_id", "pid_file", "ignore_db_dirs",
                                       "innodb_temp_data_file_path", "relay_log*", "rpl_semi_sync_*", "slave_*"})
            report_.add(changed_settings, name);
        auto const databases =
            ask("SHOW DATABASES WHERE `Database` NOT IN ('mysql', 'sys', 'information_schema', 'performance_schema', 'test');", 1);
        for (auto const& row : databases)
            if (databases.size() > 1) report_.add(several_databases, row[0]);
    }

    // The replica may have a plugin's library, and have failed to load it.
    void audit_libraries() {
        for (auto const& row :
             ask("SELECT 'plugin', PLUGIN_NAME, CONCAT(@@plugin_dir, '/', PLUGIN_LIBRARY) "
                 "FROM information_schema.PLUGINS WHERE PLUGIN_LIBRARY IS NOT NULL AND PLUGIN_STATUS = 'ACTIVE';"
                 "SELECT 'function', name, CONCAT(@@plugin_dir, '/', dl) FROM mysql.func;"
                 "SELECT DISTINCT 'PAM service', IF(authentication_string = '', 'mysql', authentication_string), '' "
                 "FROM mysql.user WHERE plugin = 'pam';",
                 3)) {
            if (row[2].empty())
                report_.need({NeedKind::file, "/etc/pam.d/" + row[1], row[0]});
            else
                report_.need({NeedKind::library, plain_path(row[2]), row[0] + " " + row[1], true});
            if (row[0] == "plugin" && audited_.is_managed) report_.need({NeedKind::plugin, row[1]});
        }
    }

    // These columns come from the files with the definitions, without opening a table.
    void audit_tables() {
        static std::set<std::string> const transactional{"InnoDB", "ROCKSDB"}, without_rows{"BLACKHOLE", "MRG_MyISAM", "OQGRAPH"};
        static std::set<std::string> const external{"CONNECT", "FEDERATED", "SPIDER", "SPHINX", "S3"};
        std::string const users = "TABLE_SCHEMA NOT IN ('mysql', 'sys', 'information_schema', 'performance_schema')";
        std::set<std::pair<std::string, std::string>> keyed;
        for (auto const& row : ask("SELECT BINARY TABLE_SCHEMA, BINARY TABLE_NAME FROM information_schema.STATISTICS WHERE " +
                                       users + " AND NON_UNIQUE = 0 GROUP BY 1, 2, INDEX_NAME HAVING MAX(NULLABLE) = '';",
                                   2))
            keyed.emplace(row[0], row[1]);
        std::vector<Table> keyless, in_memory;
        for (auto const& row : ask("SELECT TABLE_SCHEMA, TABLE_NAME, ENGINE FROM information_schema.TABLES WHERE " + users +
                                       " AND TABLE_TYPE IN ('BASE TABLE', 'SYSTEM VERSIONED');",
                                   3)) {
            Table const table{row[0], row[1], row[2]};
            if (table.engine == "NULL") {
                report_.add(unreadable_tables, table.title());
            } else if (table.engine == "MEMORY") {
                in_memory.push_back(table);
                if (!keyed.contains({table.schema, table.name})) keyless.push_back(table);
            } else if (external.contains(table.engine)) {
                report_.add(external_tables, table.title(), table.engine);
            } else if (!without_rows.contains(table.engine)) {
                if (!transactional.contains(table.engine)) report_.add(unsafe_tables, table.title(), table.engine);
                if (!keyed.contains({table.schema, table.name})) keyless.push_back(table);
            }
        }
        audit_keys(keyless);
        audit_memory_tables(in_memory);
    }

    void audit_memory_tables(std::vector<Table>& tables) {
        measure(tables);
        bool const logs_rows = audited_.is_managed ? log_format_ == "ROW" : report_.result.allows_row_logging;
        for (Table const& table : tables) {
            AuditRule const& rule = logs_rows ? logged_memory_tables : unlogged_memory_tables;
            report_.add(!audited_.is_managed && table.rows != 0 ? memory_rows : rule, table.title(), table.size());
        }
    }

    void audit_keys(std::vector<Table>& keyless) {
        if (keyless.size() > most_opened_tables) put_largest_first(keyless);
        measure(keyless);
        std::ranges::stable_sort(keyless, std::greater(), &Table::rows);
        bool allowed = true;
        for (Table const& table : keyless) {
            bool const is_small = table.rows >= 0 && table.rows <= most_rows_without_key;
            report_.add(is_small ? small_keyless_tables : large_keyless_tables, table.title(), table.size());
            allowed = allowed && is_small;
        }
        report_.result.allows_row_logging = allowed;
        if (allowed && audited_.is_managed && log_format_ != "ROW") report_.add(statement_logging, "binlog_format=" + log_format_);
    }

    // InnoDB's stored statistics may be some seconds old. They give the size of the tables that are not opened.
    void put_largest_first(std::vector<Table>& tables) const {
        std::map<std::pair<std::string, std::string>, std::int64_t> known;
        for (auto const& row : ask("SELECT database_name, SUBSTRING_INDEX(table_name, '#P#', 1), SUM(n_rows) "
                                   "FROM mysql.innodb_table_stats GROUP BY 1, 2;",
                                   3))
            if (auto const rows = parse_integer(row[2])) known[{row[0], row[1]}] = *rows;
        for (Table& table : tables)
            if (auto const found = known.find({table.schema, table.name}); found != known.end()) table.rows = found->second;
        std::ranges::stable_sort(tables, std::greater(), &Table::rows);
    }

    void measure(std::vector<Table>& tables) const {
        std::string statements;
        for (std::size_t index = 0; index < std::min(tables.size(), most_opened_tables); ++index)
            statements += fmt::format(
                "SELECT {}, TABLE_ROWS, DATA_LENGTH FROM information_schema.TABLES WHERE TABLE_SCHEMA = {} AND TABLE_NAME = {};\n",
                index, mariadb_literal_of(tables[index].schema), mariadb_literal_of(tables[index].name));
        if (statements.empty()) return;
        for (auto const& row : ask(statements, 3)) {
            auto const index = parse_integer(row[0]), rows = parse_integer(row[1]), bytes = parse_integer(row[2]);
            if (!index || !rows || !bytes || static_cast<std::size_t>(*index) >= tables.size()) continue;
            tables[static_cast<std::size_t>(*index)].rows = *rows;
            tables[static_cast<std::size_t>(*index)].bytes = *bytes;
        }
    }

    AuditedServer const& audited_;
    PackagedDatabase const& server_;
    AuditReport& report_;
    std::map<std::string, std::string> options_;
    ToolCall login_;
    std::string log_format_;
};

}  // namespace

void audit_mariadb(AuditedServer const& audited, AuditReport& report) {
    MariadbAuditor(audited, report).run();
}

std::map<std::string, Provision> mariadb_provisions(AuditedServer const& audited, NeedKind kind) {
    std::map<std::string, Provision> found;
    if (kind == NeedKind::option) {
        auto const options = configured_mariadb_options(audited.server);
        for (auto const& [name, unused] : options_that_shape_the_data())
            found[name] = {ProvisionState::present, options.at(name), options.at(name)};
        return found;
    }
    auto const login = mariadb_administrator(audited.server, audited.root_password, audited.password_file);
    if (!login) return found;
    if (kind == NeedKind::plugin) {
        for (auto const& row :
             rows_from_mariadb(*login, "SELECT PLUGIN_NAME FROM information_schema.PLUGINS WHERE PLUGIN_STATUS = 'ACTIVE';", 1))
            found[row[0]] = {ProvisionState::present};
        return found;
    }
    std::string filters;
    for (auto const& row : rows_from_mariadb(*login, active_filters_query, 2))
        filters += fmt::format("{}{}={}", filters.empty() ? "" : " ", row[0], row[1].substr(0, 100));
    found["the running server's filters"] = {ProvisionState::present, filters, filters.empty() ? "none" : filters};
    return found;
}

}  // namespace clusterd::machine
