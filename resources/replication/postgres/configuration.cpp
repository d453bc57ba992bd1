#include "resources/replication/postgres/configuration.hpp"

#include "clusterd/core/model/copy_upkeep.hpp"
#include "clusterd/platform/databases/postgres_own_settings.hpp"
#include "clusterd/platform/os/clock.hpp"

#include <filesystem>

namespace clusterd::postgres {
namespace {

constexpr char const* altered_settings_file = "postgresql.auto.conf";
constexpr Duration pending_restart_interval = std::chrono::seconds(5);

// pg_file_settings marks a value that differs from the running one. Of the settings that clusterd has put on the command line, only
// those count that it would not put there again (launch.cpp).
constexpr char const* pending_restart_query = R"(
    WITH file AS (SELECT DISTINCT ON (lower(name)) lower(name) AS name, setting, error FROM pg_file_settings
                  WHERE sourcefile IS NOT NULL ORDER BY lower(name), seqno DESC),
    known AS (SELECT s.name, s.source, s.setting, coalesce(f.setting, s.boot_val) AS wanted, f.error, f.name IS NULL AS unset
              FROM pg_settings s LEFT JOIN file f ON f.name = lower(s.name) WHERE s.context = 'postmaster'),
    judged AS (SELECT *, CASE WHEN name IN ('max_connections', 'max_worker_processes', 'max_wal_senders', 'max_prepared_transactions',
                                            'max_locks_per_transaction') AND wanted ~ '^(0|[1-9][0-9]{0,8})$'
                              THEN greatest(wanted::int, CASE name WHEN 'max_wal_senders' THEN 6 END) - setting::int END AS growth
               FROM known)
    SELECT string_agg(name, ', ' ORDER BY name), bool_or(growth < 0) FROM judged
    WHERE CASE WHEN growth IS NOT NULL THEN growth <> 0
               WHEN name IN ('wal_level', 'max_replication_slots') AND NOT unset
                   THEN error IS NOT NULL AND wanted NOT IN ('minimal', '0')
               WHEN unset THEN source = 'configuration file' AND setting <> wanted
               ELSE error IS NOT NULL AND source NOT IN ('command line', 'override') END)";

constexpr char const* access_error_query = R"(
    SELECT format('%s, line %s: %s', coalesce(to_jsonb(r) ->> 'file_name', current_setting('hba_file')), line_number, error)
    FROM pg_hba_file_rules r WHERE error NOT LIKE '%record cannot match%')";

}  // namespace

// <files> copies Debian's configuration directory.
Result<SharedSettings> Configuration::read_files() const {
    DataDirectory const& data = installation_.data;
    std::vector<std::string> names{altered_settings_file};
    if (installation_.cluster.empty()) names.insert(names.end(), {"postgresql.conf", "pg_hba.conf", "pg_ident.conf"});
    SharedSettings files{{altered_settings_file, ""}};
    for (std::string const& name : names) {
        auto const text = read_as(data.owner(), data.path() + "/" + name);
        if (text)
            files[name] = *text;
        else if (data.contains(name))
            return text.failure();
    }
    return files;
}

Result<Done> Configuration::write_files(SharedSettings const& files) const {
    for (auto const& [name, text] : files) {
        std::string const path = installation_.data.path() + "/" + name;
        std::error_code error;
        std::string const target = std::filesystem::canonical(path, error);
        if (auto const written = write_as(installation_.data.owner(), error ? path : target, text); !written)
            return written.failure();
    }
    return Done{};
}

Result<Done> Configuration::check_syntax(Instant deadline) {
    auto const obstacle = server_.reload_obstacle(deadline);
    if (!obstacle) return obstacle.failure();
    if (!obstacle->empty()) return Error{*obstacle};
    auto const access = server_.query(access_error_query, deadline);
    if (!access) return access.failure();
    if (access->exists) return Error{printable_line(access->text(0))};
    return Done{};
}

Result<Done> Configuration::check(bool server_runs, Instant deadline) {
    if (auto const checked = server_runs ? check_syntax(deadline) : Done{}; !checked) return checked.failure();
    auto const loaded = Tools(installation_, context_).configured(installation_.data, "port", deadline);
    if (!loaded) return loaded.failure();
    return Done{};
}

Result<Done> Configuration::signal_server(Instant deadline) {
    next_look_ = long_ago;
    auto const signalled = server_.query("SELECT pg_reload_conf()", deadline);
    if (!signalled) return signalled.failure();
    return Done{};
}

Result<SharedSettings> Configuration::shared(Instant deadline) {
    auto files = read_files();
    if (!files) return files;
    (*files)[altered_settings_file] = divide_postgres_settings((*files)[altered_settings_file]).shared;
    if (*files == checked_) return files;
    if (auto const checked = check_syntax(deadline); !checked) return checked.failure();
    checked_ = *files;
    next_look_ = long_ago;
    return files;
}

// A replica that cannot load its files cannot be promoted, so it returns to the old files unless it accepts the new ones.
Result<Done> Configuration::take(SharedSettings const& settings, bool server_runs, Instant deadline) {
    if (installation_.version() == 0) return Error{"the data directory is empty"};
    if (auto const ended = server_runs ? server_.end_earlier_connections(deadline) : Done{}; !ended) return ended.failure();
    auto const before = read_files();
    if (!before) return before.failure();
    SharedSettings changed;
    for (auto const& [name, text] : *before) {
        if (!settings.contains(name)) continue;
        auto const parts = name == altered_settings_file ? divide_postgres_settings(text) : PostgresSettings{.shared = text};
        if (parts.shared == settings.at(name)) continue;
        changed[name] = settings.at(name) + parts.own;
        if (auto const saved = installation_.work.write(name + ".old", text); !saved) return saved.failure();
    }
    if (changed.empty()) return Done{};
    Result<Done> done = write_files(changed);
    if (done && !check(server_runs, deadline))
        done = Error{"its server rejects them. Run 'clusterctl reload " + installation_.resource +
                     "', and check that both nodes have the same included files, libraries and locales"};
    if (done) return server_runs ? signal_server(deadline) : Done{};
    (void)write_files(*before);
    return done;
}

Result<Done> Configuration::reload(Instant deadline) {
    auto const checked = check(true, deadline);
    return checked ? signal_server(deadline) : checked;
}

void Configuration::add_pending_restart(CopyState& state, Instant deadline) {
    if (boot_now() >= next_look_) {
        next_look_ = boot_now() + pending_restart_interval;
        if (auto const row = server_.query(pending_restart_query, deadline)) {
            pending_ = row->text(0);
            lowers_limit_ = row->is_true(1);
        }
    }
    if (!pending_.empty()) state.attributes[restart_pending_key] = pending_;
    if (lowers_limit_ && state.role == CopyRole::primary) state.attributes[restart_first_key] = "primary";
}

void Configuration::reset() {
    next_look_ = long_ago;
    pending_.clear();
    lowers_limit_ = false;
}

}  // namespace clusterd::postgres
