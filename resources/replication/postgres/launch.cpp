#include "resources/replication/postgres/launch.hpp"

#include "clusterd/platform/os/files.hpp"
#include "resources/replication/postgres/layout.hpp"
#include "resources/replication/postgres/provenance.hpp"
#include "resources/replication/postgres/slot_copies.hpp"
#include "resources/replication/postgres/unlogged_tables.hpp"

#include <fmt/format.h>

#include <fcntl.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <array>
#include <cstring>
#include <filesystem>

namespace clusterd::postgres {
namespace {

constexpr off_t log_tail_size = 8192;
constexpr std::uint64_t fewest_wal_senders = 6;  // For the replica, a base backup and clusterd's own connections.

// The log of a crashed primary may end where a replica cannot accept connections, such as in a transaction with many savepoints.
// Single-user mode recovers without admitting clients, and ends the log with a checkpoint. It keeps the WAL that pg_rewind needs.
constexpr char const* recover_then_serve =
    R"(program=$1 data=$2; shift 2; )"
    R"("$program" --single "$@" -c wal_keep_size=1TB template1 </dev/null >/dev/null && : >"$data/standby.signal" && )"
    R"(exec "$program" "$@")";

Result<Arguments> fixed_settings(Installation const& found, Tools& tools, Instant deadline) {
    Arguments settings{fmt::format("port={}", found.port), "listen_addresses=*", "hot_standby=on", "wal_log_hints=on",
                       "restart_after_crash=off", "recovery_init_sync_method=syncfs",
                       // A target that an earlier restore has left would end the replay before the last commit.
                       "recovery_target=", "recovery_target_lsn=", "recovery_target_name=", "recovery_target_time=",
                       "recovery_target_xid=", "recovery_target_timeline=latest", "wal_retrieve_retry_interval=1s",
                       "wal_receiver_timeout=10s"};
    if (std::string const wal = wal_link_target(found.data); !wal.empty()) settings.push_back("clusterd.wal_directory=" + wal);
    if (!found.cluster.empty()) {
        auto const port = tools.configured(found.data, "port", deadline);
        if (!port) return port.failure();
        if (*port != std::to_string(found.port))
            return Error{fmt::format("{}/postgresql.conf sets the port {}, but the attribute 'port' is {}. Make them equal",
                                     found.configuration, *port, found.port)};
    }
    for (auto const& [name, unusable, forced] :
         {std::array{"wal_level", "minimal", "replica"}, std::array{"max_replication_slots", "0", "10"}}) {
        auto const value = tools.configured(found.data, name, deadline);
        if (!value) return value.failure();
        if (*value == unusable) settings.push_back(fmt::format("{}={}", name, forced));
    }
    auto const senders = tools.configured(found.data, "max_wal_senders", deadline);
    if (!senders) return senders.failure();
    if (number_in(*senders) < fewest_wal_senders) settings.push_back(fmt::format("max_wal_senders={}", fewest_wal_senders));
    if (has_logical_slots(found.data)) settings.emplace_back("hot_standby_feedback=on");
    if (found.pair.mode == ReplicationMode::async) return settings;
    auto const level = tools.configured(found.data, "synchronous_commit", deadline);
    if (!level) return level.failure();
    append(settings, {"fsync=on", *level == "remote_apply" ? "synchronous_commit=remote_apply" : "synchronous_commit=on"});
    return settings;
}

Result<Arguments> raised_limits(Installation const& found, Tools& tools, ControlData& control, Instant deadline) {
    Arguments raised;
    for (auto const& [name, label] : inherited_limits) {
        auto const value = tools.configured(found.data, name, deadline);
        if (!value) return value.failure();
        if (std::string_view(name) == "max_wal_senders" && number_in(control[label]) <= fewest_wal_senders) continue;
        if (number_in(*value) < number_in(control[label])) raised.push_back(fmt::format("{}={}", name, number_in(control[label])));
    }
    return raised;
}

// A replica would replay the archive past the target, and thereby repeat the mistake that the restore is meant to undo.
Result<Done> check_no_recovery_target(Installation const& found, Tools& tools, Instant deadline) {
    if (!found.data.contains("recovery.signal")) return Done{};
    for (char const* kind : {"", "_lsn", "_name", "_time", "_xid"}) {
        auto const target = tools.configured(found.data, std::string("recovery_target") + kind, deadline);
        if (!target) return target.failure();
        if (!target->empty())
            return Error{found.data.path() +
                         " is prepared for a point-in-time recovery. Take the group offline, start the server "
                         "manually, and stop it when it has been promoted"};
    }
    return Done{};
}

Result<Done> prepare_files(Installation const& found, Tools& tools, Instant deadline) {
    DataDirectory const& data = found.data;
    auto const hba_file = tools.configured(data, "hba_file", deadline);
    if (!hba_file) return hba_file.failure();
    if (auto const admitted = admit_peer(found, *hba_file); !admitted) return admitted.failure();
    std::map<std::string, std::string> const settings{
        {"primary_conninfo", ""},
        {"primary_slot_name", ""},
        {"synchronous_standby_names", found.pair.mode == ReplicationMode::strict ? absent_standby : ""}};
    // The tools have taken a moment, in which `pg_ctl restart` may have started its server.
    if (auto const alone = check_no_other_server(found); !alone) return alone.failure();
    return data.write_settings(settings);
}

// This is what pg_ctlcluster gives its server. The first variable exposes the postmaster's children to the OOM killer.
Arguments environment_of_server(Installation const& found) {
    if (found.cluster.empty()) return {};
    Arguments variables{"PG_OOM_ADJUST_FILE=/proc/self/oom_score_adj"};
    if (auto const text = read_as(found.data.owner(), found.configuration + "/environment")) append(variables, variables_in(*text));
    return variables;
}

UniqueFd open_log(Installation const& found, int flags) {
    ActingAs const acting(found.data.owner());
    return UniqueFd(open(found.log_file().c_str(), flags | O_CLOEXEC | O_NOCTTY, 0640));
}

}  // namespace

Result<Done> check_no_other_server(Installation const& found) {
    std::string const how = found.cluster.empty() ? fmt::format("runuser -u {} -- {} stop -D {}", found.data.owner().name,
                                                                found.program("pg_ctl"), found.data.path())
                                                  : "pg_ctlcluster " + found.cluster + " stop";
    if (int const pid = found.data.running_server(); pid != 0)
        return Error{fmt::format("a server that clusterd did not start (process {}) uses {}. Stop that server: {}", pid,
                                 found.data.path(), how)};
    UniqueFd const probe(socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
    int const yes = 1;
    setsockopt(probe.get(), SOL_SOCKET, SO_REUSEADDR, &yes, sizeof yes);
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_port = htons(static_cast<std::uint16_t>(found.port));
    if (bind(probe.get(), reinterpret_cast<sockaddr const*>(&address), sizeof address) == 0 || errno != EADDRINUSE) return Done{};
    return Error{
        fmt::format("another program uses port {0}. Stop that program ('ss -ltnp sport = :{0}' names it), or change the "
                    "attribute 'port'",
                    found.port)};
}

Result<bool> admit_peer(Installation const& found, std::string const& hba_file) {
    Account const& owner = found.data.owner();
    auto const text = read_as(owner, hba_file);
    if (!text) return text.failure();
    std::string const wanted = with_access_lines(*text, replication_role, {found.pair.own_address, found.pair.peer_address});
    if (wanted == *text) return false;
    std::error_code error;
    std::string const real = std::filesystem::canonical(hba_file, error);
    auto const written = write_as(owner, error ? hba_file : real, wanted);
    if (written) return true;
    return Error{fmt::format("cannot add the replication role to {}: {}. The user {} must be able to replace that file", hba_file,
                             written.error(), owner.name)};
}

Result<std::size_t> launch_server(Installation const& found, Tools& tools, ServerProcess& process, bool keep_log_end,
                                  Arguments const& more_settings, Instant deadline) {
    auto control = tools.control_data(found.data, deadline);
    if (!control) return control.failure();
    auto const settings = fixed_settings(found, tools, deadline);
    if (!settings) return settings.failure();
    auto const raised = raised_limits(found, tools, *control, deadline);
    if (!raised) return raised.failure();
    if (auto const checked = check_no_recovery_target(found, tools, deadline); !checked) return checked.failure();
    if (auto const prepared = prepare_files(found, tools, deadline); !prepared) return prepared.failure();
    if (auto const saved = save_unlogged_tables(found, *control); !saved) return saved.failure();
    auto const start_name = Provenance(found).before_start();
    if (!start_name) return start_name.failure();

    std::string const state = (*control)["Database cluster state"];
    bool const crashed = state == "in production" || state == "shutting down" || state == "in crash recovery";
    bool const lowers_limits = state == "shut down" && !keep_log_end && !raised->empty();
    bool const raises_level = (*control)["wal_level setting"] == "minimal";
    bool const recovers = (crashed || lowers_limits || raises_level) && !found.data.contains("backup_label");
    auto const signalled = recovers ? found.data.remove("standby.signal") : found.data.write("standby.signal", "");
    if (!signalled) return signalled.failure();
    if (auto const removed = found.data.remove("recovery.signal"); !removed) return removed.failure();

    Arguments command{found.program("postgres")};
    if (recovers) command = {"/bin/sh", "-c", recover_then_serve, "sh", found.program("postgres"), found.data.path()};
    append(command, found.server_arguments(found.data));
    append_settings(command, *settings);
    append_settings(command, more_settings);
    append_settings(command, {*start_name});
    if (crashed || !recovers) append_settings(command, *raised);
    UniqueFd const log = open_log(found, O_WRONLY | O_CREAT | O_APPEND);
    if (!log)
        return Error{
            fmt::format("the user {} cannot write {}: {}", found.data.owner().name, found.log_file(), std::strerror(errno))};
    off_t const log_size = lseek(log.get(), 0, SEEK_END);
    if (auto const started = process.start({std::move(command), found.data.owner().name, environment_of_server(found), log.get()});
        !started)
        return started.failure();
    return static_cast<std::size_t>(std::max<off_t>(log_size, 0));
}

std::string logged_failure(Installation const& found, std::size_t from) {
    UniqueFd const log = open_log(found, O_RDONLY | O_NONBLOCK);
    if (!log) return {};
    lseek(log.get(), std::max(static_cast<off_t>(from), lseek(log.get(), 0, SEEK_END) - log_tail_size), SEEK_SET);
    auto const tail = os::read_up_to(log.get(), log_tail_size);
    return tail ? marked_error_in(*tail) : std::string();
}

}  // namespace clusterd::postgres
