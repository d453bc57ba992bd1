// The engine of <mariadb>: semi-synchronous replication with GTIDs. docs/types/mariadb.md describes what it promises.
//
// A replica acknowledges a transaction when it is in the relay log, and a restarted replica discards its relay log. So from
// follow() until everything is applied and replication is reset, the copy's id ends with the server's process.
#include "resources/replication/mariadb/control.hpp"
#include "resources/replication/mariadb/data_job.hpp"
#include "resources/replication/mariadb/preconditions.hpp"
#include "resources/replication/mariadb/replica_watch.hpp"
#include "resources/replication/replicated_driver.hpp"

#include <fmt/format.h>

#include <strings.h>
#include <algorithm>
#include <csignal>
#include <utility>

namespace clusterd::mariadb {
namespace {

constexpr Duration short_call_timeout = std::chrono::seconds(5);
constexpr Duration apply_poll_interval = std::chrono::milliseconds(5);
constexpr Duration lost_acknowledgement_after = std::chrono::milliseconds(500);
constexpr Duration account_check_interval = std::chrono::seconds(1);
// A stopped server asks for a rebuild only for this long. If there is no primary to copy, the old data is started again.
constexpr Duration rebuild_offer = std::chrono::milliseconds(2500);
constexpr int failures_before_rebuild = 3;
constexpr std::uint64_t notable_backlog = 100;

Instant soon(Instant deadline) {
    return std::min(deadline, boot_now() + short_call_timeout);
}

bool enables_events(ServerOptions const& options) {
    auto const found = options.find("event-scheduler");
    if (found == options.end()) return false;
    return found->second.empty() || found->second == "1" || strcasecmp(found->second.c_str(), "on") == 0;
}

// A rebuild cannot repair other causes of a failed start, such as an unknown option.
bool suggests_damage(std::string const& start_error) {
    std::array const signs{"InnoDB", "Aria", "got signal", "privilege tables", "marked as crashed", "recovery", "binlog"};
    return std::any_of(signs.begin(), signs.end(), [&](char const* sign) { return start_error.find(sign) != std::string::npos; });
}

class MariadbEngine final : public Engine {
public:
    MariadbEngine(ResourceSpec const& resource, DriverContext const& context)
        : settings_(resource),
          context_(context),
          directory_(settings_.data, settings_.user),
          process_(resource.name, context),
          control_(settings_),
          replica_(settings_) {}

    Result<CopyState> look(Instant deadline) override {
        if (auto const adopted = adopt(); !adopted) return adopted.failure();
        collect_job();
        CopyState state;
        state.port = static_cast<std::uint16_t>(settings_.port);
        if (job_) {
            state.role = job_->kind() == DataJob::Kind::rebuild ? CopyRole::rebuilding : CopyRole::starting;
            state.message = job_->progress();
        } else if (auto const looked = look_at_server(state, deadline); !looked) {
            return looked.failure();
        }
        state.has_data = has_accounts_ || directory_.has_user_databases();
        return state;
    }

    Result<Done> start(Instant /*deadline*/) override {
        if (auto ready = prepare_start(); !ready) return ready;
        if (directory_.is_initialized() && !directory_.has_unfinished_work()) {
            auto noted = directory_.note_foreign_data();
            return noted ? launch() : noted;
        }
        job_ = std::make_unique<DataJob>(DataJob::Kind::prepare, settings_, context_);
        return Done{};
    }

    Result<Done> stop(Instant deadline) override {
        job_.reset();
        problem_.clear();
        if (!run_.answered) return kill_processes();
        Instant const now = boot_now();
        (void)leave_replication(now + (deadline - now) / 2);
        if (auto const status = control_.status(soon(deadline)); !status) return status.failure();
        return shut_down(deadline);
    }

    Result<Done> follow(Instant deadline) override {
        auto const before = replica_status(soon(deadline));
        if (!before) return before.failure();
        if (before->receiving) return Done{};
        if (before->log_refused) count_setback(*before, "the primary cannot send its log: " + before->receive_error);
        if (auto left = leave_replication(soon(deadline)); !left) return left;
        auto const status = replica_status(soon(deadline));
        if (!status) return status.failure();
        auto const login = settings_.peer_login();
        if (!login) return login.failure();
        auto const obstacle = obstacle_to_following(*login, status->stored(), soon(deadline));
        if (!obstacle) return Error{"cannot query the primary on " + settings_.replication.peer + ": " + obstacle.error()};
        run_.rebuild_cause = *obstacle;
        if (!obstacle->empty()) return Done{};
        if (auto stored = store({identity_.id, true}); !stored) return stored;
        return control_.start_replication(*login, status->stored(), soon(deadline));
    }

    Result<Done> unfollow(Instant deadline) override {
        auto const status = replica_status(soon(deadline));
        if (!status) return status.failure();
        return control_.stop_receiving(*status, soon(deadline));
    }

    Result<Done> rejoin(Instant deadline) override {
        if (job_) return Done{};
        if (directory_.is_initialized())
            if (auto dropped = store({}); !dropped) return dropped;
        if (run_.answered) (void)shut_down(soon(deadline));
        if (auto ready = prepare_start(); !ready) return ready;
        failed_starts_ = 0;
        job_ = std::make_unique<DataJob>(DataJob::Kind::rebuild, settings_, context_);
        return Done{};
    }

    Result<Done> promote(bool waiting, Instant deadline) override {
        auto const status = control_.status(soon(deadline));
        if (!status) return status.failure();
        if (!status->read_only) return Done{};
        if (auto left = leave_replication(deadline); !left) return left;
        if (auto begun = control_.begin_history(deadline); !begun) return begun;
        // Clients can be served without a replica, so a problem with its account does not prevent the promotion.
        auto const account = control_.create_replication_account(deadline);
        problem_ = account ? "" : "cannot create the replication account: " + account.error();
        run_.rebuild_cause.clear();
        if (auto set = set_waiting(waiting, deadline); !set) return set;
        return control_.allow_writes(enables_events(options_), deadline);
    }

    Result<Done> set_waiting(bool waiting, Instant deadline) override {
        run_.must_wait = waiting;
        return control_.set_waiting(waiting, soon(deadline));
    }

    Result<LogPosition> demote(Instant deadline) override {
        auto status = control_.status(soon(deadline));
        if (!status) return status.failure();
        auto const read_only = status->read_only ? Result<bool>(true) : control_.forbid_writes(deadline);
        if (!read_only) return read_only.failure();
        if (*read_only)
            if (auto const ended = control_.end_history(soon(deadline)); !ended) return ended.failure();
        status = control_.status(soon(deadline));
        if (!status) return status.failure();
        run_.must_wait = false;
        problem_.clear();
        // Commits are waiting, so anything that is acknowledged after this position was read is on the replica.
        if (!*read_only)
            if (auto const killed = kill_processes(); !killed) return killed.failure();
        return log_position(status->logged);
    }

    ForeignServer foreign_server() override { return {server_on_data(settings_), SIGTERM}; }

    Result<std::string> after_foreign_server() override {
        return std::string(
            "If that server has changed data, the two copies now differ, and you must force a rebuild of the replica");
    }

    void distrust_copy() override {
        distrusted_ = true;
        (void)store({});
    }

    void abandon() override {
        job_.reset();
        control_.disconnect();
    }

private:
    // What is known about the current server process.
    struct Run {
        bool expected = false;  // A server was started or found, and clusterd has not stopped it.
        bool answered = false;
        bool must_wait = false;
        std::uint64_t log_start = 0;  // The size of the error log at the start.
        std::uint64_t most_received = 0;
        std::string rebuild_cause;
        std::uint64_t stalled_offset = 0;
        Instant stalled_since = forever;
        Instant accounts_due = long_ago;
    };

    // The real server never runs beside unfinished work, so any process then belongs to the job of an earlier engine.
    Result<Done> adopt() {
        if (adopted_) return Done{};
        if (directory_.has_unfinished_work())
            if (auto killed = kill_processes(); !killed) return killed;
        if (auto const options = settings_.server_options()) options_ = *options;
        identity_ = directory_.identity();
        run_.log_start = directory_.log_size(error_log());
        adopted_ = true;
        return Done{};
    }

    std::string error_log() const {
        auto const found = options_.find("log-error");
        bool const chosen = found != options_.end() && found->second.starts_with('/');
        return chosen ? found->second : settings_.data + "/mariadbd.err";
    }

    Result<Done> store(CopyIdentity identity) {
        if (identity.id == 0) identity_ = identity;
        auto stored = directory_.store(identity);
        if (stored) identity_ = identity;
        return stored;
    }

    void forget_server() {
        control_.disconnect();
        replica_.set_active(false);
        run_ = {};
    }

    Result<Done> kill_processes() {
        forget_server();
        auto const left = context_.guard.kill_all(settings_.resource);
        if (!left) return left.failure();
        if (*left != 0) return Error{"processes of the server did not exit after SIGKILL"};
        return Done{};
    }

    Result<Done> shut_down(Instant deadline) {
        forget_server();
        return process_.end(SIGTERM, deadline);
    }

    Result<Done> prepare_start() {
        if (auto killed = kill_processes(); !killed) return killed;
        auto const options = check_installation(settings_);
        if (!options) return options.failure();
        options_ = *options;
        return claim_endpoints(settings_);
    }

    Result<Done> launch() {
        identity_ = directory_.identity();
        if (identity_.id == 0 || identity_.ends_with_process || distrusted_)
            if (auto stored = store({draw_copy_id(), false}); !stored) return stored;
        distrusted_ = false;
        auto argv = settings_.server_command(settings_.data);
        if (!argv) return argv.failure();
        argv->insert(argv->end(), {"--socket=" + settings_.socket, "--port=" + std::to_string(settings_.port),
                                   "--skip-networking=OFF", "--bind-address=" + settings_.listen, "--log-error=" + error_log()});
        // A replica that flushes each transaction separately falls behind a primary that flushes groups, which delays a promotion.
        if (!options_.contains("slave-parallel-threads") && !options_.contains("slave-parallel-workers"))
            argv->insert(argv->end(), {"--slave-parallel-threads=8", "--slave-parallel-mode=conservative"});
        run_.log_start = directory_.log_size(error_log());
        auto started = process_.start(*argv, settings_.user);
        run_.expected = static_cast<bool>(started);
        return started;
    }

    void collect_job() {
        std::optional<Result<Done>> outcome = job_ ? job_->outcome() : std::nullopt;
        if (!outcome) return;
        bool const was_rebuild = job_->kind() == DataJob::Kind::rebuild;
        job_.reset();
        if (*outcome) {
            setbacks_ = 0;
            outcome = launch();
        }
        problem_ = *outcome ? "" : outcome->error();
        if (was_rebuild) rebuild_failure_ = problem_;
        if (!*outcome && was_rebuild) offers_rebuild_until_ = boot_now() + rebuild_offer;
    }

    Result<Done> look_at_server(CopyState& state, Instant deadline) {
        auto const process = process_.status();
        if (!process) return process.failure();
        if (process->pid == 0) {
            describe_stopped(state, process->end);
            return Done{};
        }
        run_.expected = true;
        state.id = identity_.id;
        auto const status = control_.status(deadline);
        if (!status && !run_.answered && control_.nobody_listens()) {
            state.role = CopyRole::starting;
            state.message = "the server is starting";
            return Done{};
        }
        if (!status) return status.failure();
        run_.answered = true;
        failed_starts_ = 0;
        replica_.set_active(!status->read_only && status->has_replica);
        if (!status->read_only) {
            describe_primary(state, *status, deadline);
        } else if (check_relay_log(*status)) {
            describe_replica(state, *status, deadline);
        } else {
            describe_stopped(state, {});
        }
        return Done{};
    }

    void describe_stopped(CopyState& state, std::string const& end) {
        if (run_.expected) {
            std::string const error = run_.answered ? "" : directory_.first_error(error_log(), run_.log_start);
            problem_ = fmt::format("mariadbd {}{}; see {}", end.empty() ? "has ended" : end, error.empty() ? "" : ": " + error,
                                   error_log());
            bool const damaged = suggests_damage(error) && !directory_.is_nearly_full();
            if (damaged && ++failed_starts_ >= failures_before_rebuild) offers_rebuild_until_ = boot_now() + rebuild_offer;
            forget_server();
        }
        identity_ = directory_.identity();
        state.role = CopyRole::stopped;
        state.id = identity_.ends_with_process || distrusted_ ? 0 : identity_.id;
        state.needs_rebuild = boot_now() < offers_rebuild_until_;
        state.message = problem_;
    }

    void describe_primary(CopyState& state, ServerStatus const& status, Instant deadline) {
        state.role = CopyRole::primary;
        state.position = log_position(status.logged);
        state.message = problem_.empty() ? replica_.problem() : problem_;
        run_.must_wait = run_.must_wait || status.waiting;
        if (run_.must_wait && !status.waiting) {
            // Without `acknowledged`, the core marks the replica as outdated. In strict mode it does not, so waiting is restored.
            state.message = "semi-synchronous replication was turned off by something other than clusterd";
            if (settings_.replication.mode == ReplicationMode::strict) (void)control_.set_waiting(true, deadline);
            return;
        }
        std::optional<LogPosition> const received = replica_.received();
        if (received && received->history == state.position.history)
            state.acknowledged = std::min(received->offset, state.position.offset);
        // A replica that reconnects does not repeat an acknowledgement that was lost, and no later commit can pass those that wait.
        bool const stalled = status.has_waiting_commit && state.acknowledged == state.position.offset;
        Instant const now = boot_now();
        if (std::exchange(run_.stalled_offset, state.position.offset) != state.position.offset || !stalled)
            run_.stalled_since = now;
        if (run_.stalled_since == forever || now - run_.stalled_since < lost_acknowledgement_after) return;
        run_.stalled_since = now;
        (void)control_.release_commit(*received, deadline);
    }

    void describe_replica(CopyState& state, ServerStatus const& status, Instant deadline) {
        state.role = CopyRole::replica;
        state.position = log_position(later_of(status.stored(), status.received));
        state.following = status.receiving;
        state.streaming = status.connected;
        state.needs_rebuild = !run_.rebuild_cause.empty();
        problem_.clear();
        if (state.streaming) rebuild_failure_.clear();
        if (state.needs_rebuild)
            state.message = rebuild_failure_.empty() ? run_.rebuild_cause : "the last rebuild failed: " + rebuild_failure_;
        else if (status.receiving && !status.applying)
            state.message = "the SQL thread is stopped; run START SLAVE SQL_THREAD";
        else if (status.backlog() >= notable_backlog)
            state.message = fmt::format("{} received transactions are not applied yet", status.backlog());
        else if (!status.connected)
            state.message = status.receive_error;
        if (state.following || boot_now() < run_.accounts_due) return;
        run_.accounts_due = boot_now() + account_check_interval;
        auto const accounts = control_.has_user_accounts(deadline);
        has_accounts_ = !accounts || *accounts;
    }

    // If the replica may never apply a transaction that it has acknowledged, this ends the copy's id and the server. The restart
    // that follows gives the core time to learn of the loss before it can promote the copy.
    Result<Done> check_relay_log(ServerStatus const& status) {
        std::uint64_t const received = log_position(later_of(status.stored(), status.received)).offset;
        bool const went_back = std::exchange(run_.most_received, received) > received;
        std::string cause;
        if (!status.apply_error.empty()) {
            cause = fmt::format("the replica cannot apply a transaction ({}); see {}", status.apply_error, error_log());
            count_setback(status, cause);
        } else if (status.connected && has_server(status.logged, status.server_id)) {
            cause = "an administrator has written to the replica";
        } else if (went_back || (!status.can_apply_backlog() && received > log_position(status.stored()).offset)) {
            cause = "replication was stopped by something other than clusterd, which discards the relay log";
        }
        if (cause.empty() || !identity_.ends_with_process) return Done{};
        if (!shut_down(boot_now() + std::chrono::seconds(1))) (void)kill_processes();
        problem_ = cause;
        return Error{cause};
    }

    Result<ServerStatus> replica_status(Instant deadline) {
        auto status = control_.status(deadline);
        if (!status) return status;
        if (!status->read_only) return Error{"the server is not read-only"};
        if (auto const intact = check_relay_log(*status); !intact) return intact.failure();
        return status;
    }

    // Stops receiving, applies the relay log, and resets replication. After that, the copy's id survives the process.
    Result<Done> leave_replication(Instant deadline) {
        auto status = replica_status(soon(deadline));
        if (!status) return status.failure();
        if (auto stopped = control_.stop_receiving(*status, soon(deadline)); !stopped) return stopped;
        while ((status = replica_status(soon(deadline))) && status->backlog() != 0 && status->can_apply_backlog()) {
            if (boot_now() + std::chrono::milliseconds(200) >= deadline)
                return Error{fmt::format("{} received transactions are not applied yet", status->backlog())};
            std::this_thread::sleep_for(apply_poll_interval);
        }
        if (!status) return status.failure();
        if (auto reset = control_.reset_replication(deadline); !reset) return reset;
        return identity_.ends_with_process ? store({identity_.id, false}) : Done{};
    }

    // A failure of replication may be temporary, as on a full disk. Only one that repeats at the same place calls for a rebuild.
    void count_setback(ServerStatus const& status, std::string cause) {
        GtidList const position = status.stored();
        setbacks_ = std::exchange(setback_position_, position) == position ? setbacks_ + 1 : 1;
        setback_cause_ = std::move(cause);
    }

    // Returns why only a rebuild can make this copy a replica of the primary, or an empty string.
    Result<std::string> obstacle_to_following(Login const& login, GtidList const& position, Instant deadline) const {
        Session primary;
        if (auto const opened = primary.open(login); !opened) return opened.failure();
        auto row = primary.first_row(
            "SELECT @@read_only + 0 AS read_only, CONCAT_WS(',', NULLIF(@@gtid_binlog_state, ''), "
            "NULLIF(@@gtid_slave_pos, '')) AS known",
            deadline);
        if (!row) return row.failure();
        if (number_in(*row, "read_only") != 0) return Error{"the server is read-only"};
        auto const known = parse_gtids((*row)["known"]);
        if (!known) return known.failure();
        if (position.empty()) return std::string("this copy has never been a replica of the primary");
        if (!includes(*known, position)) return std::string("this copy has transactions that the primary does not have");
        return setbacks_ >= failures_before_rebuild && setback_position_ == position ? setback_cause_ : "";
    }

    Settings const settings_;
    DriverContext const context_;
    DataDirectory const directory_;
    ServerProcess process_;
    Control control_;
    ReplicaWatch replica_;
    std::unique_ptr<DataJob> job_;

    bool adopted_ = false;
    ServerOptions options_;
    CopyIdentity identity_;
    bool distrusted_ = false;
    bool has_accounts_ = false;
    Run run_;
    std::string problem_;  // The last failure, for the status.
    std::string rebuild_failure_;
    int failed_starts_ = 0;
    Instant offers_rebuild_until_ = long_ago;
    int setbacks_ = 0;
    GtidList setback_position_;
    std::string setback_cause_;
};

}  // namespace
}  // namespace clusterd::mariadb

namespace clusterd {

DriverPtr make_mariadb_driver(ResourceSpec const& resource, DriverContext context) {
    auto engine = std::make_unique<mariadb::MariadbEngine>(resource, context);
    return make_replicated_driver(resource, std::move(context), std::move(engine));
}

}  // namespace clusterd
