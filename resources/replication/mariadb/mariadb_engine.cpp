// The engine of <mariadb>: semi-synchronous replication with GTIDs. docs/reference/types/mariadb.md describes what it promises.
//
// A replica acknowledges a transaction when it is in the relay log, and a restarted replica discards its relay log. So from
// follow() until everything is applied and replication is reset, the copy's id ends with the server's process.
#include "agents/service_activity.hpp"
#include "clusterd/core/model/copy_trouble.hpp"
#include "clusterd/core/model/copy_upkeep.hpp"
#include "clusterd/core/model/copy_work.hpp"
#include "clusterd/core/model/text.hpp"
#include "resources/replication/detached_work.hpp"
#include "resources/replication/file_activity.hpp"
#include "resources/replication/log_clues.hpp"
#include "resources/replication/mariadb/backlog_meter.hpp"
#include "resources/replication/mariadb/backup_sender.hpp"
#include "resources/replication/mariadb/bypass_watch.hpp"
#include "resources/replication/mariadb/catch_up.hpp"
#include "resources/replication/mariadb/control.hpp"
#include "resources/replication/mariadb/crash_doubt.hpp"
#include "resources/replication/mariadb/damage_search.hpp"
#include "resources/replication/mariadb/data_job.hpp"
#include "resources/replication/mariadb/digest.hpp"
#include "resources/replication/mariadb/drift.hpp"
#include "resources/replication/mariadb/earlier_logs.hpp"
#include "resources/replication/mariadb/file_access.hpp"
#include "resources/replication/mariadb/live_options.hpp"
#include "resources/replication/mariadb/local_events.hpp"
#include "resources/replication/mariadb/log_budget.hpp"
#include "resources/replication/mariadb/log_resets.hpp"
#include "resources/replication/mariadb/long_replay.hpp"
#include "resources/replication/mariadb/memory_tables.hpp"
#include "resources/replication/mariadb/outside_watch.hpp"
#include "resources/replication/mariadb/own_pid_file.hpp"
#include "resources/replication/mariadb/preconditions.hpp"
#include "resources/replication/mariadb/provenance.hpp"
#include "resources/replication/mariadb/replica_watch.hpp"
#include "resources/replication/mariadb/scheduled_events.hpp"
#include "resources/replication/mariadb/skipped_events.hpp"
#include "resources/replication/mariadb/table_probe.hpp"
#include "resources/replication/mariadb/time_zone.hpp"
#include "resources/replication/mariadb/write_watch.hpp"
#include "resources/replication/process_sockets.hpp"
#include "resources/replication/replicated_driver.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <csignal>
#include <future>
#include <utility>

namespace clusterd::mariadb {
namespace {

constexpr Duration short_call_timeout = std::chrono::seconds(5);
constexpr Duration apply_poll_interval = std::chrono::milliseconds(5);
constexpr Duration lost_acknowledgement_after = std::chrono::milliseconds(500);
constexpr Duration slow_check_interval = std::chrono::seconds(1), listener_check_interval = std::chrono::seconds(15);
// A stopped server asks for a rebuild only for this long. If there is no primary to copy, the old data is started again.
constexpr Duration rebuild_offer = std::chrono::milliseconds(2500);
constexpr Duration shut_out_replica_patience = std::chrono::seconds(5);
constexpr int failures_before_rebuild = 3;
constexpr int failures_before_dump = 3;
constexpr std::uint64_t notable_backlog = 100;
constexpr Duration farewell_patience = std::chrono::milliseconds(20);
constexpr Duration reader_check_interval = std::chrono::milliseconds(200);
// The reason why a copy was made foreign in order to preserve it.
constexpr char const* dispute_note = "clusterd-disputed";
constexpr char const* conflict_text =
    "Its rows conflict with the primary's, so it may have changes that bypassed the log, as with sql_log_bin = 0.";

// A rebuild needs a finished commit in the log. While all commits wait for the replica, only a promotion writes one.
std::string log_reset_text(Settings const& settings) {
    std::string text = "The primary's binary log was reset, as by RESET MASTER, so this copy cannot receive the later writes.";
    if (settings.replication.mode != ReplicationMode::strict) return text;
    return text + " Before you discard it, run 'clusterctl restart " + settings.resource + "'.";
}

Instant soon(Instant deadline) {
    return std::min(deadline, boot_now() + short_call_timeout);
}

// A rebuild cannot repair other causes of a failed start, such as an unknown option.
bool suggests_damage(std::string const& start_error) {
    std::array const signs{"InnoDB", "Aria", "got signal", "privilege tables", "marked as crashed", "recovery", "binlog"};
    return std::any_of(signs.begin(), signs.end(), [&](char const* sign) { return start_error.find(sign) != std::string::npos; });
}

// A backup of the configured files would copy old logs, or none.
std::string ignored_log_warning(ServerOptions const& options) {
    auto const given = options.find("log-bin");
    if (given == options.end() || given->second.empty() || given->second == binary_log_name) return {};
    return "The setting log_bin is ignored, and the binary logs are clusterd-bin.* in the data directory. Point your backups "
           "there, "
           "and set log_bin = clusterd-bin.";
}

void add_warning(CopyState& state, std::string const& sentences) {
    if (!sentences.empty()) state.warning += (state.warning.empty() ? "" : " ") + sentences;
}

class MariadbEngine final : public Engine {
public:
    MariadbEngine(ResourceSpec const& resource, DriverContext const& context)
        : settings_(resource),
          context_(context),
          directory_(settings_.data, settings_.user),
          provenance_(settings_.data, settings_.user, settings_.serial_file),
          process_(resource, context),
          control_(settings_),
          replica_(settings_),
          activity_(resource) {}

    Result<CopyState> look(Instant deadline) override {
        if (auto const adopted = adopt(); !adopted) return adopted.failure();
        collect_job();
        if (progress_.directory.empty())
            if (auto const owner = as_user(settings_.user, [this] { return FileAccessAs(settings_.user).uid; }))
                progress_ = {settings_.data, *owner};
        CopyState state;
        state.port = static_cast<std::uint16_t>(settings_.port);
        if (job_) {
            state.role = job_->kind() == DataJob::Kind::prepare ? CopyRole::starting : CopyRole::rebuilding;
            state.attributes = job_->attributes();
            state.message = job_->progress();
        } else if (auto const looked = look_at_server(state, deadline); !looked) {
            return looked.failure();
        }
        state.has_data = run_.answered ? run_.has_data : !directory_.is_empty();
        state.foreign = distrusted_ || identity_.origin == Origin::foreign;
        if (!job_) drift_.describe(state);
        if (std::string const dispute = state.foreign ? directory_.read_note(dispute_note) : ""; !dispute.empty())
            state.attributes[copy_disputed_key] = dispute;
        if (identity_.is_half_rewound()) state.attributes[copy_incomplete_key] = "1";
        serve_backups(state);
        return state;
    }

    CopyProgress progress() const override { return progress_; }

    bool refuses_login() override { return !control_.session().is_open() && control_.session().access_denied(); }

    Clues new_clues() override { return clues_in_mariadb_log(directory_.read_new_lines(error_log(), run_.clues_read)); }

    DamageSearch damage_search() const override {
        return [settings = settings_](Clues const& clues) { return search_for_damage(settings, clues); };
    }

    std::vector<OverruledSetting> overruled_settings() override {
        ServerOptions own = options_;
        return {{"datadir", std::string(trim_end(own["datadir"], "/")), "data", settings_.data},
                {"port", own["port"], "port", std::to_string(settings_.port)},
                {"socket", own["socket"], "socket", settings_.socket},
                {"bind-address", own["bind-address"], "reach"}};
    }

    TestWrite test_write() const override {
        return [settings = settings_](Instant deadline) { return log_test_event(settings, deadline); };
    }

    Result<Done> start(Instant /*deadline*/) override {
        if (auto ready = prepare_start(); !ready) return ready;
        if (directory_.is_initialized() && !directory_.has_unfinished_work()) return launch();
        job_ = std::make_unique<DataJob>(DataJob::Kind::prepare, settings_, context_);
        return Done{};
    }

    Result<Done> stop(Instant deadline) override {
        job_.reset();
        problem_.clear();
        if (!run_.stopping) {
            if (!run_.answered && !refuses_login()) return kill_processes();
            Instant const now = boot_now();
            (void)leave_replication(now + (deadline - now) / 2, true);
            if (auto const status = control_.status(soon(deadline)); !status && !refuses_login()) return status.failure();
            if (!refuses_login()) (void)run_.events.store_statuses(control_.session(), soon(deadline));
            (void)shut_down(now);
            run_.stopping = true;
        }
        auto const ended = activity_.await_exit(process_, deadline);
        if (!ended) return ended.failure();
        if (*ended) finish_stop();
        return Done{};
    }

    Result<Done> follow(Instant deadline) override {
        auto const before = replica_status(soon(deadline));
        if (!before) return before.failure();
        if (before->receiving) return Done{};
        if (before->log_refused) count_setback(*before, "the primary cannot send its log: " + before->receive_error);
        if (auto left = leave_replication(soon(deadline), false); !left) return left;
        auto const status = replica_status(soon(deadline));
        if (!status) return status.failure();
        if (was_written_locally(*status)) return end_changed_replica();
        auto const login = settings_.peer_login();
        if (!login) return login.failure();
        auto const obstacle = obstacle_to_following(*login, status->stored(), soon(deadline));
        if (!obstacle) return Error{"cannot query the primary on " + settings_.replication.peer + ": " + obstacle.error()};
        if (*obstacle == log_reset_text(settings_) || *obstacle == ahead_of_primary_text) return preserve(*obstacle);
        run_.rebuild_cause = *obstacle;
        if (obstacle->empty() && doubt_.needs_rebuild(context_.copy_view(), true))
            run_.rebuild_cause = "a crash or a failed transaction may have damaged this copy's tables outside InnoDB";
        if (!run_.rebuild_cause.empty()) return has_conflict_ ? preserve(conflict_text) : Done{};
        if (run_.has_other_zone) drift_.note_other_time_zone();
        if (run_.has_other_zone && zone_.take_from(context_.copy_view())) {
            run_.restart_request = std::to_string(boot_now().ns);
            return Done{};
        }
        doubt_.note_following(context_.copy_view(), std::min(deadline, boot_now() + slow_check_interval));
        if (auto noted = memory_.note_following(control_.session(), soon(deadline)); !noted) return noted;
        if (auto stored = store_id(identity_.id, true); !stored) return stored;
        skipped_.begin(error_log(), control_.session(), soon(deadline));
        return control_.start_replication(*login, tls_options_, status->stored(), soon(deadline));
    }

    Result<Done> unfollow(Instant deadline) override {
        auto const status = replica_status(soon(deadline));
        if (!status) return status.failure();
        auto const process = process_.status();
        auto stopping = std::async(std::launch::async, [&] { return control_.stop_receiving(*status, soon(deadline)); });
        // The server connects once more to end its session on the primary, and would wait a second for a node that is gone.
        while (!has_finished(stopping, farewell_patience))
            if (process && !context_.copy_view().peer) abort_connection_attempts(process->pid, settings_.port);
        return stopping.get();
    }

    Result<Done> rejoin(Instant deadline) override {
        if ((has_conflict_ || bypass_.has_difference()) && !job_) return preserve(conflict_text);
        CopyView const cluster = context_.copy_view();
        if (may_rewind() && !doubt_.needs_rebuild(cluster, false)) return rewind();
        std::string const objection = !job_ && identity_.origin == Origin::own ? doubt_.objection_to_rebuild(cluster) : "";
        return objection.empty() ? rebuild(identity_.origin, deadline) : preserve(objection);
    }

    // If the rebuild fails, the old data must not follow the primary again.
    Result<Done> replace(bool sets_aside, Instant deadline) override {
        auto const marked = !job_ && directory_.is_initialized() ? directory_.set_marker(differing_marker, sets_aside) : Done{};
        return marked ? rebuild(Origin::claimed, deadline) : marked;
    }
    std::string folder_of_old_copies() const override { return directory_.work_path(); }

    Result<Done> promote(bool waiting, Instant deadline) override {
        auto const status = control_.status(soon(deadline));
        if (!status) return status.failure();
        if (!status->read_only) return Done{};
        if (auto left = leave_replication(deadline, true); !left) return left;
        has_conflict_ = false;
        live_.watch(false, control_.session().login(), soon(deadline));
        if (auto owned = make_claimed_copy_own(deadline); !owned) return owned;
        resets_.forget_log();
        if (auto begun = control_.begin_history(deadline); !begun) return begun;
        // Clients can be served without a replica, so a problem with its account does not prevent the promotion.
        auto const account = control_.create_replication_account(deadline);
        problem_ = account ? "" : "cannot create the replication account: " + account.error();
        run_.rebuild_cause.clear();
        ScheduledEvents const events = std::exchange(run_.events, {});
        auto const activated = events.activate(control_.session(), deadline);
        run_.event_warning =
            activated ? "" : "Scheduled events may not run: " + activated.error() + ". Check them with SHOW EVENTS.";
        if (auto set = set_waiting(waiting, deadline); !set) return set;
        return control_.allow_writes(events.scheduler_is_wanted(live_.enables_events()), deadline);
    }

    Result<Done> reload(Instant deadline) override {
        auto const status = control_.status(soon(deadline));
        if (!status) return status.failure();
        run_.event_warning.clear();
        return live_.reload(!status->read_only, control_.session().login(), deadline);
    }

    Result<SharedSettings> shared_settings(Instant deadline) override {
        return ScheduledEvents::of_primary(control_.session(), live_.enables_events(), deadline);
    }

    Result<Done> take_settings(SharedSettings const& settings, Instant /*deadline*/) override {
        run_.events.take(settings);
        run_.upkeep_due = long_ago;
        return Done{};
    }

    Result<Done> set_waiting(bool waiting, Instant deadline) override {
        run_.must_wait = waiting;
        return control_.set_waiting(waiting, soon(deadline));
    }

    Result<LogPosition> demote(Instant deadline) override {
        sender_.reset();
        auto status = control_.status(soon(deadline));
        if (!status) return status.failure();
        bool const was_primary = !status->read_only;
        auto const read_only = status->read_only ? Result<bool>(true) : control_.forbid_writes(deadline);
        if (!read_only) return read_only.failure();
        if (*read_only)
            if (auto const ended = control_.end_history(soon(deadline)); !ended) return ended.failure();
        if (auto const last = control_.status(soon(deadline)); last && was_primary) resets_.look_at_primary(*last, {});
        status = local_.status(control_, soon(deadline));
        if (!status) return status.failure();
        run_.must_wait = false;
        problem_.clear();
        // Commits are waiting, so anything that is acknowledged after this position was read is on the replica.
        if (!*read_only)
            if (auto const killed = kill_processes(); !killed) return killed.failure();
        return resets_.differs_from_peer(context_.copy_view()) ? LogPosition{"reset"} : log_position(status->logged);
    }

    ForeignServer foreign_server() override { return {server_on_data(settings_), SIGTERM}; }

    Result<std::string> after_foreign_server() override {
        if (auto const examined = examine(); !examined) return examined.failure();
        if (identity_.origin != Origin::foreign) distrust_copy();
        return std::string("Its changes were not replicated");
    }

    void distrust_copy() override {
        (void)directory_.set_marker(dispute_note, false);
        identity_ = {.origin = Origin::foreign};
        distrusted_ = !store({.id = draw_copy_id(), .origin = Origin::foreign});
    }

    Result<Done> claim_copy() override {
        if (identity_.origin != Origin::foreign) return Done{};
        if (!identity_.sealed && !run_.expected)
            if (auto sealed = seal(Provenance::Moment::stopped); !sealed) return sealed;
        (void)directory_.set_marker(dispute_note, false);
        return store_origin(Origin::claimed);
    }

    Result<DigestJob> digest_job() override {
        return DigestJob([settings = settings_](ComparisonLink& link) { return digest_copy(settings, link); });
    }

    void note_verified() override { (void)directory_.set_marker(unverified_marker, false); }

    void abandon() override {
        sender_.reset();
        job_.reset();
        control_.disconnect();
    }

private:
    // What is known about the current server process.
    struct Run {
        bool expected = false;  // A server was started or found, and clusterd has not stopped it.
        bool answered = false;
        bool launched = false;  // This engine has started the server.
        bool stopping = false;
        bool must_wait = false;
        std::uint64_t log_start = 0;  // The size of the error log at the start.
        std::uint64_t log_read = 0, clues_read = 0;
        std::uint64_t most_received = 0;
        GtidList state_at_start;
        bool has_other_zone = false;  // The primary had another system time zone when this server last tried to follow it.
        std::string restart_request;
        std::string rebuild_cause;
        std::uint64_t stalled_offset = 0;
        Instant stalled_since = forever;
        bool has_data = true;
        Instant data_check_due = long_ago;
        Instant listener_check_due = long_ago;
        std::string listener_warning;
        Instant upkeep_due = long_ago;
        Instant repair_due = forever;
        ScheduledEvents events;
        std::string event_warning;
        BacklogMeter replay;
        LongReplay long_replay;
        WriteWatch writes;
    };

    // The real server never runs beside unfinished work, so any process then belongs to the job of an earlier engine.
    Result<Done> adopt() {
        if (adopted_) return Done{};
        if (directory_.has_unfinished_work())
            if (auto killed = kill_processes(); !killed) return killed;
        if (auto const options = settings_.server_options()) options_ = *options;
        if (auto const stored = provenance_.identity()) identity_ = *stored;
        run_.clues_read = run_.log_read = run_.log_start = directory_.log_size(error_log());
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
        auto stored = provenance_.store(identity);
        if (stored) identity_ = identity;
        return stored;
    }

    Result<Done> store_id(CopyId id, bool ends_with_process) {
        return store({id, ends_with_process, identity_.origin, identity_.sealed});
    }
    Result<Done> store_origin(Origin origin) {
        return store({identity_.id, identity_.ends_with_process, origin, identity_.sealed});
    }

    Result<Done> seal(Provenance::Moment moment) {
        if (server_on_data(settings_) != 0) return Error{"another server is running on the data in " + settings_.data};
        auto sealed = provenance_.seal(identity_, moment);
        if (sealed) identity_.sealed = true;
        return sealed;
    }

    // Finds out from the files whose data this is. The server is stopped. A copy that cannot be read has no id, but is not
    // foreign, because a failed disk must not hold up the failover.
    Result<Done> examine() {
        identity_ = {};
        if (directory_.is_being_replaced() || directory_.is_empty()) return Done{};
        if (distrusted_) distrust_copy();
        if (!directory_.is_initialized()) return directory_.check();
        if (distrusted_) return Error{"cannot store the copy's id in " + settings_.data};
        if (!directory_.has_file(identity_file)) (void)directory_.set_marker(adopted_marker, true);
        auto const found = provenance_.examine(server_on_data(settings_) != 0);
        if (!found) return found.failure();
        identity_ = *found;
        return Done{};
    }

    void finish_stop() {
        run_.stopping = false;
        doubt_.note_end();
        if (examine() && directory_.is_initialized()) (void)seal(Provenance::Moment::stopped);
    }

    // A commit that waits for the replica is in the binary log, but is only prepared in InnoDB. Without waiting, the end of the log
    // may be the only record of acknowledged writes.
    bool may_rewind() const {
        return !job_ && !run_.expected && !run_.stopping && !start_was_tried_ && identity_.id != 0 &&
               !identity_.ends_with_process && identity_.origin == Origin::own &&
               settings_.replication.mode != ReplicationMode::async && directory_.has_file(pid_file_name) &&
               !directory_.has_unfinished_work();
    }

    // Crash recovery rolls the prepared commits back, and cuts them off the binary log. follow() then finds out whether that was
    // enough. Until the server answers, the copy has no id and is marked so that it is replaced after any interruption.
    Result<Done> rewind() {
        auto ready = prepare_start();
        if (ready) ready = examine();
        if (!ready) return ready;
        if (identity_.origin != Origin::own) return Error{"something other than clusterd has written to the copy"};
        ready = store(CopyIdentity::half_rewound(identity_.sealed));
        if (ready) ready = run_server({"--init-rpl-role=SLAVE", "--rpl-semi-sync-slave-enabled=ON"});
        return ready;
    }

    // The cluster keeps a foreign copy until an operator chooses or discards it.
    Result<Done> preserve(std::string const& reason) {
        (void)directory_.write_note(dispute_note, reason);
        has_conflict_ = false;
        run_.rebuild_cause.clear();
        offers_rebuild_until_ = long_ago;
        return store({draw_copy_id(), false, Origin::foreign, identity_.sealed});
    }

    Result<Done> rebuild(Origin origin, Instant deadline) {
        if (job_) return Done{};
        if (run_.answered) (void)shut_down(soon(deadline));
        auto ready = prepare_start();
        if (ready) ready = examine();
        if (!ready) return ready;
        if (identity_.origin == Origin::foreign) return Error{"something other than clusterd has written to the copy"};
        if (directory_.is_initialized() && !identity_.is_half_rewound())
            if (auto dropped = store({0, false, origin, identity_.sealed}); !dropped) return dropped;
        failed_starts_ = 0;
        has_conflict_ = false;
        bypass_.forget();
        (void)zone_.take_from(context_.copy_view());
        doubt_.note_rebuild_began(context_.copy_view());
        resets_.note_rebuild_began(context_.copy_view());
        bool const use_dump = failed_backups_ >= failures_before_dump;
        if (use_dump) failed_backups_ = 0;
        job_ = std::make_unique<DataJob>(use_dump ? DataJob::Kind::reload : DataJob::Kind::rebuild, settings_, context_);
        return Done{};
    }

    // The other copy may have the same GTIDs and different data.
    Result<Done> make_claimed_copy_own(Instant deadline) {
        if (identity_.origin == Origin::own) return Done{};
        if (identity_.origin == Origin::foreign) return Error{"something other than clusterd has written to the copy"};
        bool const keeps_log = directory_.has_file(inherited_marker);
        auto done = keeps_log ? Done{} : directory_.save_binary_logs();
        if (done) done = control_.forget_histories(keeps_log, deadline);
        if (done) done = directory_.set_marker(inherited_marker, false);
        run_.most_received = 0;
        return done ? store_origin(Origin::own) : done;
    }

    void serve_backups(CopyState& state) {
        std::optional<CopyState> const peer = context_.copy_view().peer;
        if (find_program(backup_program)) state.attributes[backup_offer_attribute] = keys_.public_text();
        BackupRequest const request = state.role == CopyRole::primary && peer ? backup_request_of(*peer) : BackupRequest{};
        if (sender_ && sender_->request().key != request.key) sender_.reset();
        if (!sender_ && !request.key.empty()) sender_ = std::make_unique<BackupSender>(settings_, context_, keys_, request);
    }

    void forget_server() {
        sender_.reset();
        control_.disconnect();
        replica_.set_active(false);
        probe_.forget();
        if (run_.answered) publish_pid(settings_, options_, 0);
        run_ = {};
    }

    Result<Done> kill_processes() {
        forget_server();
        return process_.kill();
    }

    Result<Done> shut_down(Instant deadline) {
        forget_server();
        auto ended = process_.end(SIGTERM, deadline);
        if (ended) doubt_.note_end();
        return ended;
    }

    Result<Done> prepare_start() {
        if (auto killed = kill_processes(); !killed) return killed;
        auto const options = check_installation(settings_);
        if (!options) return options.failure();
        options_ = *options;
        return claim_endpoints(settings_);
    }

    Result<Done> launch() {
        auto ready = examine();
        if (identity_.is_half_rewound()) return Error{"the rewind of the copy has not finished, so the copy must be rebuilt"};
        if (ready && (identity_.id == 0 || identity_.ends_with_process)) ready = store_id(draw_copy_id(), false);
        if (ready && identity_.origin == Origin::foreign) ready = inherit_earlier_logs(settings_, options_);
        return ready ? run_server({}) : ready;
    }

    Result<Done> run_server(std::vector<std::string> const& last_options) {
        start_was_tried_ = true;
        if (auto sealed = seal(Provenance::Moment::in_use); !sealed) return sealed;
        if (auto noted = doubt_.note_start(); !noted) return noted;
        if (identity_.origin != Origin::foreign && !zone_.is_recorded()) drift_.note_copy_of_earlier_version();
        auto argv = settings_.server_command(settings_.data);
        if (!argv) return argv.failure();
        argv->insert(argv->end(), {"--socket=" + settings_.socket, "--port=" + std::to_string(settings_.port),
                                   "--skip-networking=OFF", "--bind-address=" + settings_.listen, "--log-error=" + error_log()});
        for (std::string const& option : settings_.adjustments(options_)) argv->push_back(option);
        for (std::string const& name : directory_.other_directories()) argv->push_back("--ignore-db-dirs=" + name);
        argv->insert(argv->end(), last_options.begin(), last_options.end());
        live_.note_start(options_);
        run_.clues_read = run_.log_read = run_.log_start = directory_.log_size(error_log());
        auto started =
            process_.start({*argv, settings_.user, zone_.note_start(), -1, "MYSQLD_OPTS", settings_.config.empty() ? 1U : 2U});
        run_.launched = run_.expected = static_cast<bool>(started);
        return started;
    }

    void collect_job() {
        std::optional<Result<Done>> outcome = job_ ? job_->outcome() : std::nullopt;
        if (!outcome) return;
        bool const was_rebuild = job_->kind() != DataJob::Kind::prepare;
        if (job_->asked_for_backup()) failed_backups_ = *outcome ? 0 : failed_backups_ + 1;
        job_.reset();
        if (*outcome) {
            setbacks_ = 0;
            if (was_rebuild) resets_.note_rebuilt();
            outcome = launch();
            if (was_rebuild) doubt_.note_rebuilt();
        }
        problem_ = *outcome ? "" : outcome->error();
        if (was_rebuild) rebuild_failure_ = problem_;
        if (!*outcome && was_rebuild) offers_rebuild_until_ = boot_now() + rebuild_offer;
    }

    Result<Done> look_at_server(CopyState& state, Instant deadline) {
        auto const process = process_.status();
        if (!process) return process.failure();
        if (process->pid == 0) {
            bool const was_stopping = run_.stopping;
            if (was_stopping) finish_stop();
            describe_stopped(state, process->end);
            if (was_stopping) state.role = CopyRole::unknown;  // A step from `starting` to `stopped` would count as a failed start.
            return Done{};
        }
        state.id = identity_.id;
        if (run_.stopping) return activity_.describe_shutdown(process->pid, state);
        run_.expected = true;
        if (run_.answered && identity_.origin == Origin::own) budget_.look(process->pid);
        std::optional<LogPosition> const received = replica_.received();
        auto const status = local_.status(control_, deadline);
        if (!status) return run_.answered ? status.failure() : describe_start(process->pid, status.failure(), state);
        if (!run_.answered) {
            run_.state_at_start = status->state;
            publish_pid(settings_, options_, process->pid);
        }
        look_at_log(*status, received, state);
        if (identity_.is_half_rewound()) (void)store({draw_copy_id(), false, Origin::own, identity_.sealed});
        state.id = identity_.id;
        run_.answered = true;
        start_was_tried_ = false;
        failed_starts_ = 0;
        if (auto listening = check_listener(); !listening) return listening;
        check_for_data(*status, deadline);
        keep_up(*status, state, deadline);
        add_warning(state, version_warning(status->version));
        add_warning(state, run_.listener_warning);
        add_warning(state, ignored_log_warning(options_));
        if (!status->durable)
            add_warning(state,
                        "A setting that protects the data was changed. Run: SET GLOBAL sync_binlog = 1, "
                        "innodb_flush_log_at_trx_commit = 1, binlog_format = " +
                            std::string(settings_.logs_rows ? "ROW." : "MIXED."));
        replica_.set_active(!status->read_only && status->acknowledging_replicas != 0);
        if (!status->read_only) {
            describe_primary(state, *status, deadline);
            let_replica_in(state, *status, deadline);
        } else if (check_relay_log(*status)) {
            describe_replica(state, *status);
        } else {
            describe_stopped(state, {});
        }
        if (run_.answered) catch_up_.look(*status, run_.replay, context_.copy_view(), state, deadline);
        if (run_.answered) run_.long_replay.look(control_, *status, process->pid, context_.copy_view().owner, state, deadline);
        if (run_.answered) look_at_equality(*status, state, deadline);
        return Done{};
    }

    void look_at_log(ServerStatus const& status, std::optional<LogPosition> const& received, CopyState& state) {
        if (!run_.answered) resets_.load();
        if (!status.read_only && resets_.look_at_primary(status, received))
            (void)run_detached([settings = settings_] { return restart_log(settings, boot_now() + std::chrono::minutes(1)); });
        resets_.describe(state);
        CopyView const cluster = context_.copy_view();
        if (status.receiving && identity_.origin == Origin::own && resets_.differs_from_peer(cluster) &&
            cluster.peer->role == CopyRole::primary)
            (void)preserve(log_reset_text(settings_));
        progress_.commits_wait = status.waiting;
        progress_.applied = log_position(status.stored()).offset;
        progress_.changes = progress_.applied + log_position(status.logged).offset;
        progress_.orders = fmt::format("{} {}", progress_.changes, status.runs_events);
    }

    // A log that has arrived does not yet make a replica equal and usable.
    void look_at_equality(ServerStatus const& status, CopyState& state, Instant deadline) {
        CopyView const cluster = context_.copy_view();
        outside_.look(status, control_.session(), cluster, state, deadline);
        progress_.withholds_proof = !bypass_.look(status, cluster, state);
        probe_.look(status, state);
        state.foreign = identity_.origin == Origin::foreign;
        memory_.look(status, control_.session(), state, deadline);
        CrashDoubt::Verdict const verdict = doubt_.look(status, cluster, state);
        if (!verdict.rebuild.empty()) run_.rebuild_cause = verdict.rebuild;
        if (!verdict.preserve.empty() && preserve(verdict.preserve)) state.id = identity_.id;
        zone_.describe(state);
        if (!status.read_only || !run_.has_other_zone) return;
        if (status.receiving) {
            add_warning(state,
                        "The replica's system time zone is not the primary's, so their values can differ. Give both machines the "
                        "same time zone and the same version of tzdata, and restart the database.");
        } else if (!run_.restart_request.empty()) {
            state.attributes[restart_wanted_key] = run_.restart_request;
            state.message = "the server must restart with the primary's time zone";
        }
    }

    // The socket is open during the last part of a crash recovery, but nothing answers yet.
    Result<Done> describe_start(int pid, Error const& failure, CopyState& state) {
        bool const works = activity_.continues(pid);
        bool const denied = control_.session().access_denied();
        bool const is_excused = run_.launched && (denied || (works && control_.session().server_is_silent()));
        if (!is_excused && !control_.nobody_listens()) return failure;
        state.role = identity_.is_half_rewound() ? CopyRole::rebuilding : CopyRole::starting;
        state.message =
            identity_.is_half_rewound() ? "taking back the commits that were never confirmed" : "the server is starting";
        if (denied) add_warning(state, failure.message + ".");
        if (works && !denied) state.attributes[copy_working_key] = "1";
        return Done{};
    }

    void keep_up(ServerStatus const& status, CopyState& state, Instant deadline) {
        if (boot_now() >= run_.upkeep_due) {
            run_.upkeep_due = boot_now() + slow_check_interval;
            Session& server = control_.session();
            if (status.read_only && status.runs_events) (void)server.run({"SET GLOBAL event_scheduler = OFF"}, deadline);
            if (status.receiving && run_.events.primary_has_events()) (void)run_.events.store_statuses(server, deadline);
            if (!status.read_only) drift_.read_error_log(error_log(), run_.log_read);
            live_.watch(!status.read_only, server.login(), deadline);
        }
        if (!live_.pending().empty()) state.attributes[restart_pending_key] = live_.pending();
        if (status.read_only) return;
        add_warning(state, run_.event_warning);
        run_.writes.look(control_.session(), state, deadline);
    }

    // One thread accepts all new connections, and the open ones work without it. A refusal shows that this thread is alive.
    Result<Done> check_listener() {
        if (boot_now() < run_.listener_check_due && !has_waiting_clients(settings_.port)) return Done{};
        run_.listener_check_due = long_ago;
        Session client;
        auto const opened = client.open(control_.session().login());
        if (!opened && client.server_is_silent()) return Error{"the server does not accept new connections"};
        run_.listener_check_due = boot_now() + (opened ? listener_check_interval : slow_check_interval);
        run_.listener_warning = opened ? ""
                                       : "The server refuses new connections of clusterd: " + opened.error() +
                                             ". Correct that before clusterd has to reconnect.";
        return Done{};
    }

    // A copy that takes part in replication is not asked again once it has data.
    void check_for_data(ServerStatus const& status, Instant deadline) {
        bool const replicates = !status.read_only || status.receiving;
        if ((replicates && run_.has_data) || boot_now() < run_.data_check_due) return;
        auto const found = control_.has_user_data(deadline);
        run_.has_data = !found || *found;
        run_.data_check_due = boot_now() + slow_check_interval;
        if (!run_.has_data) (void)directory_.set_marker(adopted_marker, false);
    }

    void describe_stopped(CopyState& state, std::string const& end) {
        if (run_.expected) {
            std::string const error = run_.answered ? "" : directory_.first_error(error_log(), run_.log_start);
            problem_ = fmt::format("mariadbd {}{}; see {}", end.empty() ? "has ended" : end, error.empty() ? "" : ": " + error,
                                   error_log());
            bool const damaged = suggests_damage(error) && !directory_.is_nearly_full();
            if (damaged && ++failed_starts_ >= failures_before_rebuild) offers_rebuild_until_ = boot_now() + rebuild_offer;
            forget_server();
            doubt_.note_end();
        }
        auto const examined = examine();
        state.role = CopyRole::stopped;
        state.id = identity_.ends_with_process ? 0 : identity_.id;
        if (identity_.origin != Origin::foreign) doubt_.look_at_stopped(context_.copy_view(), state);
        state.needs_rebuild = boot_now() < offers_rebuild_until_ || identity_.is_half_rewound();
        if (may_rewind()) state.attributes[rewinds_at_start_key] = "1";
        state.message = examined || !problem_.empty() ? problem_ : examined.error();
    }

    void describe_primary(CopyState& state, ServerStatus const& status, Instant deadline) {
        state.role = CopyRole::primary;
        state.position = log_position(status.logged);
        replica_.expect(state.position);
        state.message = problem_.empty() ? replica_.problem() : problem_;
        run_.must_wait = run_.must_wait || status.waiting;
        if (run_.must_wait && !status.waiting) {
            // Without `acknowledged`, the core marks the replica as outdated. In strict mode it does not, so waiting is restored.
            state.message = "semi-synchronous replication was turned off by something other than clusterd";
            if (settings_.replication.mode == ReplicationMode::strict) (void)control_.set_waiting(true, deadline);
            return;
        }
        if (resets_.replica_is_ahead() || resets_.differs_from_peer(context_.copy_view())) return;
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

    // Nothing is touched while replication works, because a restore may be writing the accounts.
    void let_replica_in(CopyState const& state, ServerStatus const& status, Instant deadline) {
        std::optional<CopyState> const peer = context_.copy_view().peer;
        bool const will_stop_waiting = status.waiting && settings_.replication.mode != ReplicationMode::strict;
        bool const is_shut_out = !state.acknowledged && peer && peer->role != CopyRole::unknown && !will_stop_waiting;
        run_.repair_due = is_shut_out ? std::min(run_.repair_due, boot_now() + shut_out_replica_patience) : forever;
        if (boot_now() < run_.repair_due) return;
        run_.repair_due = forever;
        if (control_.repair_for_replica(status.waiting, deadline)) problem_.clear();
    }

    void describe_replica(CopyState& state, ServerStatus const& status) {
        state.role = CopyRole::replica;
        state.position = log_position(later_of(status.stored(), status.received));
        state.following = status.receiving;
        state.streaming = status.connected;
        state.needs_rebuild = !run_.rebuild_cause.empty();
        problem_.clear();
        run_.replay.observe(boot_now(), state.position.offset, state.position.offset - status.backlog());
        run_.replay.describe(status.unapplied_bytes, state);
        if (state.streaming) rebuild_failure_.clear();
        if (state.streaming && status.applying && status.backlog() == 0 && status.stored() != setback_position_)
            has_conflict_ = false;
        if (state.needs_rebuild)
            state.message = rebuild_failure_.empty() ? run_.rebuild_cause : "the last rebuild failed: " + rebuild_failure_;
        else if (status.receiving && !status.applying)
            state.message = "the SQL thread is stopped; run START SLAVE SQL_THREAD";
        else if (status.backlog() >= notable_backlog)
            state.message = fmt::format("{} received transactions are not applied yet", status.backlog());
        else if (!status.connected)
            state.message = status.receive_error;
    }

    // Crash recovery may log an interrupted schema change under the server's own id.
    bool was_written_locally(ServerStatus const& status) const {
        return has_server(status.state, status.server_id) && (identity_.ends_with_process || status.state != run_.state_at_start);
    }

    Error end_changed_replica() {
        distrust_copy();
        if (!shut_down(boot_now() + std::chrono::seconds(1))) (void)kill_processes();
        problem_ = "an administrator has written to the replica";
        return Error{problem_};
    }

    // The copy has nothing that the primary lacks, so it is rebuilt without a question. The restart removes the filters.
    Error end_incomplete_replica(std::string const& how) {
        (void)store({0, false, Origin::claimed, identity_.sealed});
        if (!shut_down(boot_now() + std::chrono::seconds(1))) (void)kill_processes();
        problem_ = "the replica may have left out transactions, because " + how;
        return Error{problem_};
    }

    // If the replica may never apply a transaction that it has acknowledged, this ends the copy's id and the server. The restart
    // that follows gives the core time to learn of the loss before it can promote the copy.
    Result<Done> check_relay_log(ServerStatus const& status) {
        if (identity_.ends_with_process && was_written_locally(status)) return end_changed_replica();
        if (identity_.ends_with_process)
            if (std::string const how = skipped_.find(status, error_log(), control_.session(), soon(forever)); !how.empty())
                return end_incomplete_replica(how);
        std::uint64_t const received = log_position(later_of(status.stored(), status.received)).offset;
        bool const went_back = std::exchange(run_.most_received, received) > received;
        std::string cause;
        if (!status.apply_error.empty()) {
            cause = fmt::format("the replica cannot apply a transaction ({}); see {}", status.apply_error, error_log());
            count_setback(status, cause);
            has_conflict_ = has_conflict_ || status.has_conflict;
            doubt_.note_failed_replay();
        } else if (went_back || (!status.can_apply_backlog() && received > log_position(status.stored()).offset)) {
            cause = "replication was stopped by something other than clusterd, which discards the relay log";
        }
        if (cause.empty() || !identity_.ends_with_process) return Done{};
        if (!shut_down(boot_now() + std::chrono::seconds(1))) (void)kill_processes();
        problem_ = cause;
        return Error{cause};
    }

    Result<ServerStatus> replica_status(Instant deadline) {
        auto status = local_.status(control_, deadline);
        if (!status) return status;
        if (!status->read_only) return Error{"the server is not read-only"};
        if (auto const intact = check_relay_log(*status); !intact) return intact.failure();
        return status;
    }

    // Stops receiving, applies the relay log, and resets replication. After that, the copy's id survives the process.
    Result<Done> leave_replication(Instant deadline, bool ends_readers) {
        auto status = replica_status(soon(deadline));
        if (!status) return status.failure();
        if (auto stopped = control_.stop_receiving(*status, soon(deadline)); !stopped) return stopped;
        for (Instant readers_due = ends_readers && identity_.ends_with_process ? long_ago : forever;;) {
            if (boot_now() >= readers_due) {
                (void)control_.end_readers(soon(deadline));
                readers_due = boot_now() + reader_check_interval;
            }
            status = replica_status(soon(deadline));
            if (!status || status->backlog() == 0 || !status->can_apply_backlog()) break;
            if (boot_now() + std::chrono::milliseconds(200) >= deadline)
                return Error{fmt::format("{} received transactions are not applied yet", status->backlog())};
            std::this_thread::sleep_for(apply_poll_interval);
        }
        if (!status) return status.failure();
        if (auto reset = control_.reset_replication(deadline); !reset) return reset;
        return identity_.ends_with_process ? store_id(identity_.id, false) : Done{};
    }

    // A failure of replication may be temporary, as on a full disk. Only one that repeats at the same place calls for a rebuild.
    void count_setback(ServerStatus const& status, std::string cause) {
        GtidList const position = status.stored();
        setbacks_ = std::exchange(setback_position_, position) == position ? setbacks_ + 1 : 1;
        setback_cause_ = std::move(cause);
    }

    // Returns why only a rebuild can make this copy a replica of the primary, or an empty string.
    Result<std::string> obstacle_to_following(Login const& login, GtidList const& position, Instant deadline) {
        Session primary;
        if (auto const opened = primary.open(login); !opened) return opened.failure();
        auto row = primary.first_row(
            "SELECT @@read_only AS read_only, @@have_ssl AS tls, @@version AS version, CONCAT_WS(',', NULLIF(@@gtid_binlog_state, "
            "''), "
            "NULLIF(@@gtid_slave_pos, '')) AS known, " +
                zone_fingerprint() + " AS zone",
            deadline);
        if (!row) return row.failure();
        auto own = control_.session().first_row("SELECT " + zone_fingerprint() + " AS zone", deadline);
        if (!own) return own.failure();
        run_.has_other_zone = (*own)["zone"] != (*row)["zone"];
        auto const read_only = parse_read_only((*row)["read_only"]);
        if (!read_only) return read_only.failure();
        if (*read_only) return Error{"the server is read-only"};
        // From MariaDB 11.4 on, a replica verifies the certificate by means of the password, which an older primary cannot do.
        bool const has_tls = (*row)["tls"] == "YES";
        auto const series = parse_series((*row)["version"]);
        tls_options_ = has_tls ? "MASTER_SSL = 1" : "MASTER_SSL = 0";
        if (!has_tls || !series || *series < Series{11, 4}) tls_options_ += ", MASTER_SSL_VERIFY_SERVER_CERT = 0";
        auto const known = parse_gtids((*row)["known"]);
        if (!known) return known.failure();
        if (position.empty()) return std::string("this copy has never been a replica of the primary");
        if (identity_.origin != Origin::own) return std::string("this copy has changes that are not in its binary log");
        if (resets_.differs_from_peer(context_.copy_view())) return log_reset_text(settings_);
        // This node's own transactions may be unconfirmed commits from before a failover.
        auto const is_lost = [&](Gtid const& gtid) {
            return settings_.was_drawn_by_peer(gtid.server) && !includes(*known, {gtid});
        };
        if (std::ranges::any_of(position, is_lost)) return std::string(ahead_of_primary_text);
        if (!includes(*known, position)) return std::string("this copy has transactions that the primary does not have");
        return setbacks_ >= failures_before_rebuild && setback_position_ == position ? setback_cause_ : "";
    }

    Settings const settings_;
    DriverContext const context_;
    DataDirectory const directory_;
    Provenance const provenance_;
    ServerProcess process_;
    Control control_;
    CatchUp catch_up_{control_};
    ReplicaWatch replica_;
    FileActivity activity_;
    LiveOptions live_{settings_};
    LocalEvents local_{settings_};
    CrashDoubt doubt_{settings_};
    MemoryTables memory_{settings_};
    TimeZone zone_{settings_};
    Drift drift_{settings_};
    LogResets resets_{settings_};
    SkippedEvents skipped_{settings_};
    CopyProgress progress_;
    TableProbe probe_{settings_};
    BypassWatch bypass_{settings_};
    LogBudget budget_{settings_};
    OutsideWatch outside_{settings_};
    std::unique_ptr<DataJob> job_;
    ChannelKeys const keys_;
    std::unique_ptr<BackupSender> sender_;

    bool adopted_ = false;
    ServerOptions options_;
    std::string tls_options_;
    bool start_was_tried_ = false;
    CopyIdentity identity_;
    bool distrusted_ = false;  // The copy is foreign, but that could not be stored.
    Run run_;
    std::string problem_;  // The last failure, for the status.
    std::string rebuild_failure_;
    int failed_backups_ = 0;
    int failed_starts_ = 0;
    Instant offers_rebuild_until_ = long_ago;
    int setbacks_ = 0;
    bool has_conflict_ = false;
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
