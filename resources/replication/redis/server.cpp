#include "resources/replication/redis/server.hpp"

#include "clusterd/core/model/copy_work.hpp"
#include "resources/common/inspection_tools.hpp"
#include "resources/common/one_shot.hpp"
#include "resources/replication/redis/preflight.hpp"
#include "resources/replication/redis/start_checks.hpp"

#include <fmt/format.h>

#include <sys/stat.h>
#include <unistd.h>
#include <csignal>
#include <filesystem>
#include <thread>
#include <tuple>

namespace clusterd::redis {
namespace {

// A stopping server waits this long for a replica that confirms nothing new. A replica confirms at least once a second.
constexpr Duration drain_timeout = std::chrono::milliseconds(1500);
constexpr Duration maintenance_interval = std::chrono::seconds(5);
// If damaged files are not replaced within this time, the start is tried again, because an administrator may have repaired them.
constexpr Duration damage_retry_after = std::chrono::seconds(15);
// Recording the files of a crashed server waits for the disk, which must not delay the failover.
constexpr Duration crash_record_delay = std::chrono::milliseconds(500);

// systemd creates a directory such as /run/redis only while the package's own unit runs.
void create_socket_directory(std::filesystem::path const& socket, Account const& account) {
    std::filesystem::path const directory = socket.parent_path();
    std::string const name = directory.filename();
    bool const is_volatile = directory.parent_path() == "/run" || directory.parent_path() == "/var/run";
    if (!is_volatile || !(name.starts_with("redis") || name.starts_with("valkey")) || mkdir(directory.c_str(), 0700) != 0) return;
    chmod(directory.c_str(), 0755);
    std::ignore = lchown(directory.c_str(), account.user, account.group);
}

}  // namespace

Instance::Instance(ResourceSpec const& resource, DriverContext const& context)
    : settings(resource),
      directory(settings),
      client(settings, "127.0.0.1"),
      identity(resource.name),
      process(resource, context),
      activity(resource),
      roles(settings.slots ? make_cluster_roles(settings, client) : make_standalone_roles(settings, client)) {
    (void)read_configuration();
}

Result<RedisConfiguration> Instance::read_configuration() {
    Result<RedisConfiguration> own = settings.own_configuration();
    if (own) layout = DataLayout(*own);
    return own;
}

Server::Server(Instance& instance) : instance_(instance), output_(instance.directory) {}

Result<RedisConfiguration> Server::prepare_start() {
    Settings const& settings = instance_.settings;
    cancelled_start_.clear();
    stop_requested_ = false;
    stopping_.reset();
    data_refused_ = false;
    damage_seen_ = forever;
    instance_.client.close();
    // A process that the previous server forked for saving would count as a rival.
    if (auto const killed = instance_.process.kill(); !killed) return killed.failure();
    std::optional<Obstacle> obstacle = installation_obstacle(settings);
    if (!obstacle) obstacle = rival_obstacle(settings);
    if (obstacle) return Error{obstacle->problem + "; " + obstacle->next_step};
    instance_.live.before_start();
    return instance_.read_configuration();
}

Result<Done> Server::start() {
    auto const own = prepare_start();
    if (!own) return own.failure();
    auto const examined = examine_data(instance_.settings, instance_.directory, instance_.layout);
    data_refused_ = !examined;
    return examined ? launch(*own) : examined;
}

Result<Done> Server::launch(RedisConfiguration const& own) {
    Settings const& settings = instance_.settings;
    auto const password = settings.read_password();
    if (!password) return password.failure();
    auto const role_lines = instance_.roles->prepare_start(instance_.directory);
    if (!role_lines) return role_lines.failure();
    instance_.directory.trim_unwritten_end(instance_.layout.log_directory);
    instance_.record_files(Provenance::Phase::running);
    // Without a unit, several servers may include the same file.
    std::string const lines =
        (instance_.process.packaged_unit().empty() ? "pidfile \"\"\n" : "") + instance_.log.before_start(own) + *role_lines;
    auto const written =
        instance_.directory.write_for_server(configuration_file, server_configuration(settings, own, *password, lines));
    if (!written) return written.failure();

    Account const account = server_account(settings).value_or(Account{});
    create_socket_directory(own.value("unixsocket"), account);
    stopped_since_ = forever;
    instance_.identity.set(Identity::Phase::starting, 0);
    UniqueFd const output = output_.begin(own.value("logfile"), account.user);
    // Redis would start on a read-only directory, and fail only later.
    return instance_.process.start({.argv = {find_program(settings.program), instance_.directory.path(configuration_file)},
                                    .user = settings.user,
                                    .output_fd = output.get(),
                                    .writable = settings.data});
}

CopyState Server::stored_state() const {
    CopyState state;
    state.foreign = instance_.provenance.is_marked();
    std::optional<CleanStop> const stop = instance_.directory.clean_stop();
    state.has_data = stop ? stop->has_data : instance_.directory.has_data_files();
    if (stop) {
        state.id = stop->id;
        state.position = stop->position;
    }
    return state;
}

bool Server::files_have_changed() {
    stopped_since_ = std::min(stopped_since_, boot_now());
    Provenance const& provenance = instance_.provenance;
    // The start reports both problems.
    if (!instance_.read_configuration() || !provenance.is_readable()) return false;
    bool const changed = !provenance.foreign_files(instance_.layout).empty();
    if (!provenance.awaits_end()) return changed;
    // Some of the signs would not outlast a reboot.
    if (changed && !provenance.is_marked()) (void)provenance.mark();
    if (!changed && boot_now() - stopped_since_ >= crash_record_delay && !directory_is_in_use(instance_.settings))
        instance_.record_files(instance_.directory.clean_stop() ? Provenance::Phase::stopped : Provenance::Phase::crashed);
    return changed;
}

CopyState Server::look_while_stopped(std::string const& how_it_ended) {
    bool const changed = files_have_changed();
    CopyState state = changed ? CopyState{} : stored_state();
    state.role = CopyRole::stopped;
    state.has_data = state.has_data || changed || data_refused_;
    state.foreign = state.foreign || changed;
    state.message = cancelled_start_;
    bool const had_started = instance_.identity.phase() != Identity::Phase::starting;
    if (!state.message.empty() || stop_requested_ || (how_it_ended.empty() && !had_started)) return state;
    state.message = "Redis " + (how_it_ended.empty() ? "is not running" : how_it_ended);
    if (had_started) return state;
    StartFailure const failure = output_.start_failure();
    state.message += ": " + failure.last_words;
    // A power cut can damage the log, and a server without it would have started.
    if (failure.damaged_data && damage_seen_ == forever && instance_.log.set_aside()) {
        cancelled_start_ = state.message;
        return state;
    }
    if (failure.damaged_data) damage_seen_ = std::min(damage_seen_, boot_now());
    state.needs_rebuild = failure.damaged_data && boot_now() - damage_seen_ < damage_retry_after;
    return state;
}

Result<Done> Server::start_without_data() {
    auto const own = prepare_start();
    if (!own) return own.failure();
    DataLayout const& layout = instance_.layout;
    if (file_stamp(instance_.directory, layout.log_name))
        return Error{"Redis would load " + instance_.directory.path(layout.log_name) + " again; move that file elsewhere"};
    instance_.log.set_aside();
    auto const moved = instance_.directory.set_data_aside(layout.snapshot, layout.log_directory);
    return moved ? launch(*own) : moved;
}

Result<CopyState> Server::cancel_start(std::string const& cause, Instant deadline) {
    cancelled_start_ = cause;
    if (auto const killed = kill(deadline); !killed) return killed.failure();
    return look_while_stopped({});
}

Result<CopyState> Server::look_while_starting(int pid, Instant deadline) {
    CopyState state = stored_state();
    state.role = CopyRole::starting;
    auto const info = instance_.client.info(deadline);
    bool const works = instance_.activity.continues(pid);
    if (works) state.attributes[copy_working_key] = "1";
    if (!info && instance_.client.trouble() == Client::Trouble::login_refused) return cancel_start(info.error(), deadline);
    if (!info && (works || instance_.client.trouble() == Client::Trouble::unreachable)) return state;
    if (!info) return info.failure();
    if (info->number("process_id") != static_cast<std::uint64_t>(pid))
        return cancel_start(fmt::format("the server on port {} is not the process that clusterd started; stop the other server, or "
                                        "use exec if the attribute 'program' names a script",
                                        instance_.settings.port),
                            deadline);
    if (info->is_loading()) state.message = fmt::format("loading the data, {}% done", info->number("loading_loaded_perc"));
    // A shard of a Redis Cluster calls itself a primary for a moment, although it has no slots.
    if (info->is_loading() || info->is_primary()) return state;
    if (auto const finished = finish_start(*info, deadline); !finished) return cancel_start(finished.error(), deadline);
    return state;
}

// The record of the clean stop is removed before the data can change. Until then, a failed start does not cost the copy its id.
Result<Done> Server::finish_start(Info const& loaded, Instant deadline) {
    std::optional<CleanStop> const stop = instance_.directory.clean_stop();
    // A shard drops expired keys while it loads. Any other server loads exactly what it saved, unless it reads other files.
    bool const loaded_other_keys = stop && !instance_.settings.slots && stop->keys != loaded.keys() &&
                                   (instance_.layout.loads_log || instance_.layout.snapshot != stop->snapshot);
    if (loaded_other_keys || (stop && stop->has_data && !loaded.has_data()))
        return Error{
            fmt::format("Redis loaded {} of the {} keys that it saved in {}. If you changed the setting 'appendonly' or a "
                        "file name, undo that change. To start without the data, move that file elsewhere",
                        loaded.has_data() ? fmt::format("{} keys instead", loaded.keys()) : "none", stop->keys,
                        instance_.directory.path(stop->snapshot))};
    if (auto const forgotten = instance_.directory.forget_clean_stop(); !forgotten) return forgotten.failure();
    // Redis may have cut an incomplete command off its append-only file.
    if (instance_.layout.loads_log) instance_.record_files(Provenance::Phase::running);
    // With these, a transfer logs in a second time. A server that does not know a setting would refuse it in its file.
    for (char const* setting : {"repl-rdb-channel", "dual-channel-replication-enabled"})
        (void)instance_.client.run({"CONFIG", "SET", setting, "no"}, deadline);
    instance_.live.after_start(deadline);
    instance_.may_have_lost_writes = !stop;
    instance_.loaded_snapshot = loaded.number("aof_enabled") == 0;
    if (!stop || stop->keys != loaded.keys()) {
        instance_.identity.renew();
        return Done{};
    }
    instance_.identity.set(Identity::Phase::steady, stop->id);
    loaded_position_ = loaded.position();
    saved_position_ = stop->position;
    return Done{};
}

LogPosition Server::position(Info const& info) const {
    return info.position() == loaded_position_ ? saved_position_ : info.position();
}

// After a failed snapshot Redis refuses writes, and may not try again for an hour, although the disk has long had space again.
void Server::maintain(Info const& info, Instant deadline) {
    instance_.provenance.observe(instance_.layout, info);
    if (boot_now() >= next_size_check_) {
        next_size_check_ = boot_now() + maintenance_interval;
        output_.limit_size();
    }
    if (boot_now() < next_save_ || (!info.snapshot_has_failed() && !info.aof_has_failed())) return;
    next_save_ = boot_now() + maintenance_interval;
    if (info.snapshot_has_failed()) (void)instance_.client.run({"BGSAVE", "SCHEDULE"}, deadline);
    // A write that failed halfway can leave a hole in the append-only file, so that file is replaced. While the disk is full the
    // rewrite fails too, and Redis remembers that failure even for the next agent host.
    if (info.aof_has_failed() && !instance_.log.is_only_ours()) (void)instance_.client.run({"BGREWRITEAOF"}, deadline);
}

Result<Info> Server::wait_until_quiet(Instant deadline) {
    std::optional<std::uint64_t> confirmed;
    Instant drain_until = boot_now() + drain_timeout;
    for (;;) {
        Result<Info> info = instance_.client.info(deadline);
        if (!info) return info;
        auto const latest = info->acknowledged_by(instance_.settings.replication.peer_address, instance_.settings.port);
        if (std::exchange(confirmed, latest) != latest) drain_until = boot_now() + drain_timeout;
        bool const draining = confirmed && *confirmed < info->position().offset && boot_now() < drain_until;
        if (!draining && (!info->aof_is_busy() || info->aof_has_failed())) return info;
        if (ms_left(deadline) == 0) return Error{"Redis did not finish writing its data in time; increase offline-timeout"};
        std::this_thread::sleep_for(std::chrono::milliseconds(2));
    }
}

Result<Done> Server::stop_cleanly(Instant deadline) {
    if (auto begun = stopping_ ? Done{} : begin_stop(deadline); !begun) return begun;
    auto const ended = instance_.activity.await_exit(instance_.process, deadline);
    if (!ended) return ended.failure();
    return *ended ? finish_stop() : Done{};
}

Result<CopyState> Server::look_while_stopping(ServerProcess::Status const& status) {
    if (status.pid == 0) {
        bool const is_clean = static_cast<bool>(finish_stop());
        CopyState state = look_while_stopped(status.end);
        if (is_clean) state.role = CopyRole::unknown;  // A step from `starting` to `stopped` would count as a failed start.
        return state;
    }
    CopyState state;
    state.id = stopping_->id;
    state.has_data = stopping_->has_data;
    state.position = stopping_->position;
    state.foreign = instance_.provenance.is_marked();
    if (auto const works = instance_.activity.describe_shutdown(status.pid, state); !works) return works.failure();
    return state;
}

Result<Done> Server::begin_stop(Instant deadline) {
    instance_.live.flush(deadline);
    auto const snapshot = instance_.client.setting("dbfilename", deadline);
    if (!snapshot) return snapshot.failure();
    if (auto const info = instance_.client.info(deadline)) instance_.log.before_stop(*info, deadline);
    auto const last = wait_until_quiet(deadline);
    if (!last) return last.failure();
    stop_requested_ = true;
    if (auto const accepted = instance_.client.shut_down(deadline); !accepted) return accepted.failure();
    log_has_failed_ = last->aof_has_failed();
    stopping_ = CleanStop{.id = instance_.identity.id(),
                          .keys = last->keys(),
                          .has_data = last->has_data(),
                          .position = position(*last),
                          .snapshot = *snapshot,
                          .stamp = {}};
    return Done{};
}

Result<Done> Server::finish_stop() {
    CleanStop const stop = *std::exchange(stopping_, std::nullopt);
    auto const status = instance_.process.status();
    if (!status) return status.failure();
    if (status->end != exit_in_words(0)) return Error{"Redis " + status->end + " while it was saving its data"};
    if (log_has_failed_)
        return Error{"Redis could not write its append-only file; check the free space in " + instance_.settings.data};
    instance_.log.after_stop(instance_.layout);
    instance_.record_files(Provenance::Phase::stopped);
    return instance_.directory.record_clean_stop(stop);
}

Result<Done> Server::kill(Instant deadline) {
    stop_requested_ = true;
    instance_.client.close();
    return instance_.process.end(SIGKILL, deadline);
}

}  // namespace clusterd::redis
