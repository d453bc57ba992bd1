// The engine of <postgres>. docs/reference/types/postgres.md describes what it does to the server.
#include "resources/replication/engine.hpp"

#include "clusterd/core/model/copy_trouble.hpp"
#include "clusterd/core/model/copy_upkeep.hpp"
#include "clusterd/core/model/copy_work.hpp"
#include "config/attributes.hpp"
#include "resources/common/readiness_check.hpp"
#include "resources/replication/postgres/archive_handover.hpp"
#include "resources/replication/postgres/checkup.hpp"
#include "resources/replication/postgres/commit_waiting.hpp"
#include "resources/replication/postgres/configuration.hpp"
#include "resources/replication/postgres/damage_search.hpp"
#include "resources/replication/postgres/database_watch.hpp"
#include "resources/replication/postgres/digest.hpp"
#include "resources/replication/postgres/follower.hpp"
#include "resources/replication/postgres/launch.hpp"
#include "resources/replication/postgres/outside_watch.hpp"
#include "resources/replication/postgres/primary.hpp"
#include "resources/replication/postgres/provenance.hpp"
#include "resources/replication/postgres/rebuild.hpp"
#include "resources/replication/postgres/server_children.hpp"
#include "resources/replication/postgres/shutdown.hpp"
#include "resources/replication/postgres/slot_budget.hpp"
#include "resources/replication/postgres/slot_copies.hpp"
#include "resources/replication/postgres/stalled_start.hpp"
#include "resources/replication/postgres/unlogged_tables.hpp"
#include "resources/replication/postgres/user_data.hpp"
#include "resources/replication/replay_meter.hpp"
#include "resources/replication/replicated_driver.hpp"

#include <csignal>

namespace clusterd::postgres {
namespace {

// The size of a shutdown checkpoint record. A replica that has this much of it has all of it, also across a page boundary.
constexpr Lsn shutdown_record_size = 114;
constexpr Duration launch_timeout = std::chrono::seconds(30);
// The core does not start a copy that needs a rebuild, so a stopped copy asks for one only this long. After that it can be started
// again, in case it turns out to be the only copy left.
constexpr Duration rebuild_request_period = std::chrono::milliseconds(1500);
// After a switchover the core starts the demoted server at once. A later start means that the group was offline.
constexpr Duration start_after_switchover = std::chrono::seconds(2);
constexpr int failed_starts_before_rebuild = 3;
constexpr Duration longest_restore = std::chrono::seconds(20);
constexpr Duration longest_last_archive_command = std::chrono::seconds(30);
// A shorter shutdown is reported only when it has ended.
constexpr Duration long_shutdown = std::chrono::seconds(1);
// A new server that shuts clusterd out takes no writes, so it reads its files again until they are corrected.
constexpr Duration access_rules_pace = std::chrono::seconds(2);
constexpr char const* shutdown_text = "shutting down";
constexpr char const* incomplete_text = "the copy is half rebuilt, and is unusable until a rebuild from the primary succeeds";

// No look can notice a hung server during a call. The core repeats a change of a setting that has failed.
Instant setting_deadline(Instant deadline) {
    return std::min(deadline, boot_now() + std::chrono::seconds(5));
}

bool is_refused_login(Result<ServerView> const& view) {
    return !view && is_about_own_login(view.error());
}

class PostgresEngine final : public Engine {
public:
    PostgresEngine(ResourceSpec resource, DriverContext context)
        : resource_(std::move(resource)), context_(std::move(context)), process_(resource_, context_) {}

    Result<CopyState> look(Instant deadline) override {
        CopyState state;
        state.port = static_cast<std::uint16_t>(Attributes(resource_.attributes).number("port", 5432));
        finish_background_task();
        if (lingering_) watch_lingering();
        auto const status = process_.status();
        if (!status) return status.failure();
        if (auto const found = locate(); !found) {
            if (status->pid != 0) return found.failure();
            state.role = CopyRole::stopped;
            state.has_data = true;  // The directory may be on a disk that is not mounted.
            state.message = found.error();
            return state;
        }
        if (status->pid == 0) note_exit();
        bool const makes_copy = task_ && task_->task() != Rebuild::Task::clean_up;
        Provenance::Verdict const verdict = makes_copy ? Provenance::Verdict{} : provenance_.inspect(status->pid != 0);
        state.id = verdict.id;
        state.foreign = verdict.foreign;
        if (makes_copy) {
            state.role = task_->task() == Rebuild::Task::create ? CopyRole::starting : CopyRole::rebuilding;
            state.message = task_->progress();
        } else if (lingering_) {
            state.role = CopyRole::starting;
            state.message = "finishing its shutdown or the archiving of its WAL";
        } else if (status->pid == 0) {
            describe_stopped(*status, state);
        } else if (locked_.postpones_look()) {
            return Error{"a lock on a system catalog holds up clusterd's queries"};
        } else if (auto const described = describe_running(status->pid, state, deadline); !described) {
            locked_.note_failure(status->pid, ms_left(deadline) <= 0);
            return described.failure();
        }
        locked_ = {};
        user_data_.look(DriverOrders::read(cluster_view().properties).adopted, state, deadline);
        describe_work(status->pid, state);
        return state;
    }

    CopyProgress progress() const override {
        return {.directory = installation_.data.path(),
                .owner = installation_.data.owner().uid,
                .changes = last_end_.lsn,
                .applied = applied_,
                .commits_wait = commits_wait_};
    }

    bool refuses_login() override { return refuses_login_; }
    bool waits_for_lock() override { return locked_.explains_failure(); }
    Clues new_clues() override { return log_.new_clues(installation_); }

    DamageSearch damage_search() const override {
        return [installation = installation_](Clues const& clues) { return search_for_damage(installation, clues); };
    }

    std::vector<OverruledSetting> overruled_settings() override {
        if (!launched_) return {};
        auto const addresses =
            Tools(installation_, context_).configured(installation_.data, "listen_addresses", setting_deadline(forever));
        if (!addresses) return {};
        return {{"listen_addresses", *addresses, "reach"}};
    }

    TestWrite test_write() const override {
        return [installation = installation_](Instant deadline) -> Result<Done> {
            auto const written = LocalServer(installation).query(log_write, deadline);
            return written ? Result<Done>(Done{}) : written.failure();
        };
    }

    Result<Done> start(Instant deadline) override {
        abandon();
        located_ = false;
        start_failure_.clear();
        Result<Done> done = end_leftovers();
        if (done) done = locate();
        if (done) done = check_installation(installation_);
        if (done) done = check_no_other_server(installation_);
        if (done) done = create_work_directory(installation_);
        if (!done) return done;
        if (installation_.data.is_incomplete()) return Error{incomplete_text};
        slots_.install();
        if (!installation_.data.is_empty()) return launch(deadline);
        task_.emplace(installation_, context_, Rebuild::Task::create);
        return Done{};
    }

    // The core repeats the call for a server that is still at work.
    Result<Done> stop(Instant deadline) override {
        std::optional<Lingering> const lingering = lingering_;
        begin_stop();
        for (int signal = SIGINT; !process_.end(signal, boot_now() + std::chrono::milliseconds(100)); signal = 0) {
            auto const status = process_.status();
            if (!status) return status.failure();
            if (lingering && archive_.peer_can_continue(peer_attributes())) stop_archiver(status->pid);
            if (signal == 0) end_other_senders(installation_, status->pid);
            bool const works = activity_.observe(status->pid);
            if (ms_left(deadline) <= 0) return works ? Result<Done>(Done{}) : Error{"the server did not exit in time"};
        }
        if (lingering) archive_.note_progress(lingering->log_end);
        return finish_stop();
    }

    Result<Done> follow(Instant /*deadline*/) override {
        follower_.follow();
        return Done{};
    }

    Result<Done> unfollow(Instant deadline) override { return follower_.unfollow(setting_deadline(deadline)); }

    Result<Done> rejoin(Instant deadline) override { return rebuild(Rebuild::Task::rewind, deadline); }
    Result<Done> replace(bool sets_aside, Instant deadline) override {
        return rebuild(sets_aside ? Rebuild::Task::backup_beside_old : Rebuild::Task::base_backup, deadline);
    }
    std::string folder_of_old_copies() const override { return installation_.work.path(); }

    Result<Done> promote(bool waiting, Instant deadline) override {
        follower_.reset();
        rebuild_failure_.clear();
        Result<Done> promoted = primary_.promote(waiting, deadline);
        skips_restore_ = primary_.restore_hung();
        if (promoted) slots_.after_promotion(deadline);
        return promoted;
    }

    Result<Done> set_waiting(bool waiting, Instant deadline) override {
        return primary_.set_waiting(waiting, setting_deadline(deadline));
    }

    // A fast shutdown ends the log with a checkpoint, and waits until the connected replica has confirmed it.
    Result<LogPosition> demote(Instant deadline) override {
        if (auto const found = locate(); !found) return found.failure();
        begin_stop();
        auto const ended = end_log(installation_, process_, !cluster_view().properties.contains(going_offline_key), deadline);
        if (!ended) return ended.failure();
        if (*ended == ShutdownEnd::checkpointing) {
            lingering_ = Lingering{last_end_.lsn, boot_now(), boot_now() + resource_.offline_timeout};
            return position_after_commits(installation_, context_, last_end_);
        }
        if (auto const stopped = *ended == ShutdownEnd::exited ? finish_stop() : Done{}; !stopped) return stopped.failure();
        auto control = Tools(installation_, context_).control_data(installation_.data, deadline);
        if (!control) return control.failure();
        std::string const state = (*control)["Database cluster state"];
        bool const was_primary = state == "shut down";
        if (!was_primary && state != "shut down in recovery")
            return Error{"the server did not shut down cleanly; see " + installation_.log_file()};
        bool const goes_offline = context_.copy_view && context_.copy_view().properties.contains(going_offline_key);
        switchover_until_ = goes_offline ? long_ago : boot_now() + start_after_switchover;
        LogEnd const end{.system = std::to_string(static_cast<std::int64_t>(number_in((*control)["Database system identifier"]))),
                         .timeline = static_cast<Timeline>(number_in(
                             (*control)[was_primary ? "Latest checkpoint's TimeLineID" : "Min recovery ending loc's timeline"])),
                         .lsn = was_primary ? lsn_in((*control)["Latest checkpoint location"]) + shutdown_record_size
                                            : lsn_in((*control)["Minimum recovery ending location"]),
                         .promotions = installation_.data.promotions()};
        if (was_primary) archive_.note_progress(end.lsn);
        if (*ended == ShutdownEnd::archiving) lingering_ = Lingering{end.lsn, boot_now(), boot_now() + resource_.offline_timeout};
        return LogPosition{end.history(), end.lsn};
    }

    Result<Done> reload(Instant deadline) override {
        if (!refuses_login_) return configuration_.reload(deadline);
        (void)process_.end(SIGHUP, boot_now());
        return Done{};
    }

    Result<SharedSettings> shared_settings(Instant deadline) override { return configuration_.shared(deadline); }
    Result<Done> take_settings(SharedSettings const& settings, Instant deadline) override {
        if (auto const found = locate(); !found) return found.failure();
        return configuration_.take(settings, own_server_runs(), deadline);
    }

    // A server in single-user mode has no clients, and may be in the middle of a repair.
    ForeignServer foreign_server() override {
        if (!locate() || installation_.data.lock_file().single_user || installation_.data.is_incomplete()) return {};
        return {installation_.data.running_server(), SIGINT};
    }

    // The gate has cut off its receivers, and the shutdown would wait for them until wal_sender_timeout.
    Result<Done> before_foreign_stop(Instant /*deadline*/) override {
        if (int const pid = foreign_server().pid; pid != 0) end_other_senders(installation_, pid);
        return Done{};
    }

    Result<std::string> after_foreign_server() override { return std::string("Its commits are still in the copy on this node"); }

    void distrust_copy() override {
        if (locate()) provenance_.distrust();
    }

    Result<Done> claim_copy() override {
        if (auto const found = locate(); !found) return found.failure();
        return provenance_.claim(own_server_runs());
    }

    Result<DigestJob> digest_job() override {
        if (auto const found = locate(); !found) return found.failure();
        return DigestJob([installation = installation_](ComparisonLink& link) { return digest_copy(installation, link); });
    }

    void abandon() override {
        task_.reset();
        lingering_.reset();
        forget_server();
    }

private:
    // A demoted primary can commit nothing more, but its archiver or its checkpointer still works.
    struct Lingering {
        Lsn log_end = 0;
        Instant since;
        Instant until;
    };

    CopyView cluster_view() const { return context_.copy_view ? context_.copy_view() : CopyView{}; }
    CopyProperties peer_attributes() const { return cluster_view().peer.value_or(CopyState{}).attributes; }

    void begin_stop() {
        abandon();
        was_shutting_down_ = false;
        if (seen_running_ && own_server_runs()) provenance_.note(Seal::Phase::stopping);
        stopped_on_request_ = true;
    }

    Result<Done> finish_stop() {
        Result<Done> ended = end_leftovers();
        note_exit();
        return ended;
    }

    // The archiver finishes its present file, which would otherwise stay truncated in the archive.
    void stop_archiver(int postmaster) { signal_as(installation_.data.owner(), children_titled(postmaster, "archiver"), SIGTERM); }

    // The core takes the server for a starting one, and has had time to stop it if it is not wanted.
    void watch_lingering() {
        auto const status = process_.status();
        if (!status) return;
        archive_.note_progress(lingering_->log_end);
        bool const is_long = boot_now() - lingering_->since >= long_shutdown;
        if (status->pid != 0) {
            bool const log_has_ended = parse_control_head(installation_.data.read("global/pg_control")).stopped();
            if (log_has_ended && archive_.peer_can_continue(peer_attributes())) {
                stop_archiver(status->pid);
                lingering_->until = std::min(lingering_->until, boot_now() + longest_last_archive_command);
            } else if (activity_.observe(status->pid)) {
                lingering_->until = boot_now() + resource_.offline_timeout;
            }
            if (is_long) end_other_senders(installation_, status->pid);
            if (boot_now() >= lingering_->until) (void)process_.end(SIGQUIT, boot_now());
        } else if (is_long) {
            if (switchover_until_ > lingering_->since) switchover_until_ = boot_now() + start_after_switchover;
            note_exit();
            if (auto const started = start(boot_now() + launch_timeout); !started) start_failure_ = started.error();
        }
    }

    void describe_work(int pid, CopyState& state) {
        if (pid != 0)
            watch_recovery(pid, state);
        else if (installation_.data.is_incomplete())
            describe_incomplete(state);
        archive_.publish(state.role == CopyRole::primary || lingering_.has_value(), state);
        // A step from `starting` to `stopped` would count as a failed start.
        bool const was_shutting_down = std::exchange(was_shutting_down_, state.message == shutdown_text);
        if (was_shutting_down && state.role == CopyRole::stopped && start_failure_.empty()) state.role = CopyRole::unknown;
    }

    static void describe_incomplete(CopyState& state) {
        state.attributes[copy_incomplete_key] = "1";
        if (state.role != CopyRole::stopped) return;
        state.needs_rebuild = true;
        state.message += (state.message.empty() ? "" : "; ") + std::string(incomplete_text);
    }

    bool is_in_long_shutdown(int pid) {
        LockFile const lock = installation_.data.lock_file();
        bool const stops = lock.pid == pid && lock.stopping;
        stopping_since_ = stops ? std::min(stopping_since_, boot_now()) : forever;
        return stops && boot_now() - stopping_since_ >= long_shutdown * 3 && activity_.observe(pid);
    }

    void watch_recovery(int pid, CopyState& state) {
        if (state.role == CopyRole::primary || state.streaming) return;
        if (state.role == CopyRole::starting && activity_.observe(pid)) state.attributes[copy_working_key] = "1";
        // A restored backup may need the archive. Any other copy can get the log from the primary.
        if (restore_.observe(pid) < longest_restore || installation_.data.contains("backup_label")) return;
        start_failure_ = "restore_command does not return, so the server is restarted without it";
        skips_restore_ = true;
        (void)process_.end(SIGINT, boot_now());
    }

    void prepare_for_role_change(ServerView const& view, CopyState& state, Instant deadline) {
        last_end_ = view.end;
        commits_wait_ = !view.synchronous_standby.empty();
        CopyView const cluster = cluster_view();
        CopyProperties const peer = cluster.peer ? cluster.peer->attributes : CopyProperties{};
        if (view.primary) move_preparation_.look(view, cluster, state, deadline);
        if (!view.primary && peer.contains(copy_moving_key)) end_conflicting_sessions(server_, deadline);
        archive_.look(view, peer, deadline);
        if (boot_now() < next_directory_check_) return;
        next_directory_check_ = boot_now() + std::chrono::seconds(5);
        (void)note_outside_directories(installation_, outside_directories(installation_.data));
    }

    Result<Done> locate() {
        if (located_) return Done{};
        auto found = find_installation(resource_);
        if (!found) return found.failure();
        installation_ = std::move(*found);
        located_ = true;
        return Done{};
    }

    bool own_server_runs() const {
        auto const status = process_.status();
        return status && status->pid != 0;
    }

    void note_exit() {
        (void)reveal_init_forks(installation_);
        if (std::exchange(seen_running_, false) || launched_) provenance_.note(Seal::Phase::stopped);
    }

    Result<Done> rebuild(Rebuild::Task task, Instant deadline) {
        if (auto const found = locate(); !found) return found.failure();
        bool const replaces = task != Rebuild::Task::rewind;
        if (!replaces && follower_.way() != WayBack::rewind) task = Rebuild::Task::base_backup;
        Result<Done> done = stop(deadline);
        if (done && own_server_runs()) return Error{"the server is still shutting down"};
        if (done) done = check_no_other_server(installation_);
        if (done) done = create_work_directory(installation_);
        if (done) done = provenance_.check_replaceable();
        if (done) done = replaces ? provenance_.before_replacement() : provenance_.before_rewind();
        if (!done) return done;
        discard_unlogged_tables(installation_);
        failed_starts_ = 0;
        start_failure_.clear();
        task_.emplace(installation_, context_, task, follower_.compared_history());
        return Done{};
    }

    // An earlier agent host may have left a tool that is still writing.
    Result<Done> end_leftovers() { return process_.kill(); }

    void forget_server() {
        server_.disconnect();
        move_preparation_.reset();
        archive_.forget_server();
        stopping_since_ = forever;
        configuration_.reset();
        slots_.reset();
        outside_.reset();
        databases_.reset();
        replay_ = {};
        locked_ = {};
        follower_.reset();
        launched_ = false;
        answered_ = refuses_login_ = false;
    }

    Result<Done> launch(Instant deadline) {
        Tools tools(installation_, context_);
        Arguments const settings = std::exchange(skips_restore_, false) ? Arguments{"restore_command="} : Arguments{};
        earlier_options_ = installation_.data.read("postmaster.opts");
        auto const log_size = launch_server(installation_, tools, process_, boot_now() < switchover_until_, settings, deadline);
        if (!log_size) return log_size.failure();
        log_start_ = *log_size;
        launched_ = true;
        seen_running_ = false;
        stopped_on_request_ = false;
        return Done{};
    }

    void finish_background_task() {
        std::optional<Result<Done>> outcome = task_ ? task_->poll() : std::nullopt;
        if (!outcome) return;
        Rebuild::Task const task = task_->task();
        task_.reset();
        if (task == Rebuild::Task::clean_up) return;
        if (task != Rebuild::Task::create) rebuild_failure_ = *outcome ? "" : outcome->error();
        if (!*outcome && task != Rebuild::Task::create) rebuild_wanted_until_ = boot_now() + rebuild_request_period;
        if (*outcome) outcome = launch(boot_now() + launch_timeout);
        if (*outcome) return;
        start_failure_ = outcome->error();
        (void)end_leftovers();
    }

    // A replica's postmaster writes this file once it has its libraries, certificates, sockets and memory.
    bool failed_before_reading_data() const {
        return installation_.data.contains("standby.signal") && installation_.data.read("postmaster.opts") == earlier_options_;
    }

    void describe_stopped(ServerProcess::Status const& status, CopyState& state) {
        // Data with which the server cannot start is replaced, but only if the core knows that the peer has a better copy.
        if (launched_ && !answered_ && !failed_before_reading_data() && ++failed_starts_ >= failed_starts_before_rebuild)
            rebuild_wanted_until_ = boot_now() + rebuild_request_period;
        if (start_failure_.empty() && !status.end.empty() && !stopped_on_request_) {
            std::string const cause = logged_failure(installation_, log_start_);
            start_failure_ = "postgres " + status.end + (cause.empty() ? "" : ": " + cause) + "; see " + installation_.log_file();
        }
        forget_server();
        state.role = CopyRole::stopped;
        state.needs_rebuild = boot_now() < rebuild_wanted_until_;
        state.message = start_failure_;
    }

    bool admits_connections(int pid, CopyState& state, Instant deadline) {
        LockFile const lock = installation_.data.lock_file();
        state.message = lock.pid == pid && lock.stopping ? shutdown_text : "recovering";
        if (lock.pid == pid && lock.ready) return true;
        if (!stalled_start_.observe(pid)) return false;
        start_failure_ = "the server cannot accept connections with the WAL that it has; see " + installation_.log_file();
        failed_starts_ = failed_starts_before_rebuild;
        launched_ = true;
        (void)process_.end(SIGINT, deadline);
        return false;
    }

    Result<Done> await_admission(std::string const& error, CopyState& state) {
        state.message = error + ". pg_hba.conf must admit this user with the method peer";
        if (boot_now() < next_reading_) return Done{};
        next_reading_ = boot_now() + access_rules_pace;
        (void)process_.end(SIGHUP, boot_now());
        return Done{};
    }

    Result<Done> describe_running(int pid, CopyState& state, Instant deadline) {
        state.role = CopyRole::starting;
        if (!answered_ && !admits_connections(pid, state, deadline)) return Done{};
        // A recovery conflict or an administrator can end a connection of a healthy server.
        auto view = server_.view(deadline);
        if (!view && ms_left(deadline) > 0) view = server_.view(deadline);
        refuses_login_ = is_refused_login(view);
        if (!view && is_in_long_shutdown(pid)) {
            state.message = shutdown_text;
            stopped_on_request_ = true;
            return Done{};
        }
        if (!view && (answered_ || !launched_)) return view.failure();
        if (!view) return await_admission(view.error(), state);
        if (!std::exchange(seen_running_, true)) provenance_.note(Seal::Phase::running);
        auto const warning = checkup_.run(deadline);
        // On a busy machine, the first connections and the seal can use up the time. Such a server is starting, and does not hang.
        if (!warning) return answered_ || !launched_ ? warning.failure() : Result<Done>(Done{});
        if (!std::exchange(answered_, true) && !task_ && Rebuild::has_leftovers(installation_))
            task_.emplace(installation_, context_, Rebuild::Task::clean_up);
        state.warning = *warning;
        checkup_.describe_refusal(view->primary, state);
        failed_starts_ = 0;
        state.role = view->primary ? CopyRole::primary : CopyRole::replica;
        state.position = {view->end.history(), view->end.lsn};
        if (view->primary)
            primary_.look(*view, state, deadline);
        else
            follower_.look(*view, state, deadline);
        prepare_for_role_change(*view, state, deadline);
        describe_upkeep(*view, state, deadline);
        if (view->replay_paused && !limits_checked_) restart_if_limits_are_too_low(deadline);
        limits_checked_ = view->replay_paused;
        if (state.streaming) rebuild_failure_.clear();
        if (state.needs_rebuild && !rebuild_failure_.empty()) state.message = "the last rebuild failed: " + rebuild_failure_;
        return Done{};
    }

    void describe_upkeep(ServerView const& view, CopyState& state, Instant deadline) {
        configuration_.add_pending_restart(state, deadline);
        if (!checkup_.start_obstacle().empty()) state.attributes[start_obstacle_key] = checkup_.start_obstacle().substr(0, 200);
        slots_.look(view, state, deadline);
        budget_.look(view, deadline);
        CopyView const cluster = cluster_view();
        outside_.look(view, cluster, state, deadline);
        databases_.look(view, cluster, state, deadline);
        // An idle replay waits for the rest of an incomplete record.
        applied_ = view.replay_idle ? view.end.lsn : view.replayed;
        if (!view.primary) replay_.observe(boot_now(), view.end.lsn, applied_, state.attributes);
    }

    // A replica pauses its replay for good when the primary has a higher limit. The core starts it again, and it inherits the
    // limit.
    void restart_if_limits_are_too_low(Instant deadline) {
        auto control = Tools(installation_, context_).control_data(installation_.data, deadline);
        if (!control) return;
        for (auto const& [name, label] : inherited_limits) {
            auto const value = server_.query(std::string("SHOW ") + name, deadline);
            if (!value || number_in(value->text(0)) >= number_in((*control)[label])) continue;
            start_failure_ = std::string("the primary has a higher ") + name;
            (void)process_.end(SIGINT, deadline);
            return;
        }
    }

    ResourceSpec const resource_;
    DriverContext const context_;
    ServerProcess process_;
    Installation installation_;
    bool located_ = false;
    LocalServer server_{installation_};
    Primary primary_{installation_, server_};
    Follower follower_{installation_, server_};
    Provenance provenance_{installation_};
    Checkup checkup_{installation_, server_, context_};
    Configuration configuration_{installation_, server_, context_};
    SlotCopies slots_{installation_, server_, context_};
    SlotBudget budget_{installation_, server_};
    OutsideWatch outside_{installation_, server_};
    DatabaseWatch databases_{installation_, server_};
    UserDataWatch user_data_{installation_, server_};
    ReplayMeter replay_;
    std::optional<Rebuild> task_;
    StalledStart stalled_start_;
    ServerActivity activity_;
    RestoreWatch restore_;
    LockedSessions locked_;
    LogReader log_;
    MovePreparation move_preparation_{server_};
    ArchiveHandover archive_{installation_, server_};
    std::optional<Lingering> lingering_;
    LogEnd last_end_;
    Lsn applied_ = 0;
    bool commits_wait_ = false;
    bool was_shutting_down_ = false;
    bool skips_restore_ = false;  // It applies to the next start.
    Instant stopping_since_ = forever;
    Instant next_directory_check_ = long_ago;

    bool launched_ = false;      // This engine has started the server that runs.
    bool answered_ = false;      // That server has finished starting.
    bool seen_running_ = false;  // The seal says that the server runs, and its exit has not been noted yet.
    bool refuses_login_ = false;
    Instant next_reading_ = long_ago;
    bool limits_checked_ = false;
    Instant switchover_until_ = long_ago;
    bool stopped_on_request_ = false;
    std::size_t log_start_ = 0;
    std::string earlier_options_;
    int failed_starts_ = 0;
    std::string start_failure_;
    std::string rebuild_failure_;
    Instant rebuild_wanted_until_ = long_ago;
};

}  // namespace
}  // namespace clusterd::postgres

namespace clusterd {

DriverPtr make_postgres_driver(ResourceSpec const& resource, DriverContext context) {
    auto engine = std::make_unique<postgres::PostgresEngine>(resource, context);
    return make_replicated_driver(resource, std::move(context), std::move(engine));
}

void check_postgres_readiness(ReadinessCheck& check) {
    auto const found = postgres::find_installation(check.resource);
    auto const usable = found ? postgres::check_installation(*found) : found.failure();
    if (!usable) check.fail(usable.error(), {});
}

}  // namespace clusterd
