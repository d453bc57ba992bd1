#include "resources/replication/postgres/rebuild.hpp"

#include "resources/replication/postgres/provenance.hpp"

#include <fmt/format.h>

#include <fcntl.h>
#include <sys/stat.h>
#include <cstdio>
#include <cstring>
#include <ctime>

namespace clusterd::postgres {
namespace {

constexpr Duration longest_step = std::chrono::hours(24 * 7);
constexpr Duration longest_silence = std::chrono::seconds(8);
constexpr Duration shortest_catch_up_limit = std::chrono::minutes(5);
constexpr Duration peer_statement_timeout = std::chrono::seconds(3);

// This name is not the synchronous standby's, because a copy that may still be thrown away must not confirm a commit.
constexpr char const* rebuild_application = "clusterd-rebuild";

bool is_configuration_file(std::string const& name) {
    return name.ends_with(".conf") || name.ends_with(".crt") || name.ends_with(".key") || name.ends_with(".pem") ||
           name == "conf.d";
}

// Root does it, because the owner may be unable to write to the parent of the data directory.
Result<Done> exchange_with_data(Installation const& found, std::string const& name) {
    UniqueFd work;
    {
        ActingAs const acting(found.data.owner());
        work.reset(open(found.work.path().c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
    }
    struct stat status{};
    bool const owned = work && fstat(work.get(), &status) == 0 && status.st_uid == found.data.owner().uid;
    if (!owned) return Error{fmt::format("{} is not a directory of the user {}", found.work.path(), found.data.owner().name)};
    UniqueFd const parent = found.data.open_parent();
    bool const done = parent && renameat2(work.get(), name.c_str(), parent.get(), found.data.name().c_str(), RENAME_EXCHANGE) == 0;
    if (done && fsync(work.get()) == 0 && fsync(parent.get()) == 0) return Done{};
    return Error{fmt::format("cannot replace {}: {}", found.data.path(), std::strerror(errno))};
}

}  // namespace

Rebuild::Rebuild(Installation const& installation, DriverContext const& context, Task task, std::string compared_history)
    : installation_(installation),
      task_(task),
      compared_history_(std::move(compared_history)),
      new_copy_(installation.work.path() + "/new", installation.work.owner()),
      tools_(installation, context),
      began_(boot_now()),
      step_("preparing"),
      primary_seen_(began_),
      outcome_(std::async(std::launch::async, [this] { return run(); })) {}

Rebuild::~Rebuild() {
    cancelled_ = true;
    tools_.cancel();
    if (outcome_.valid()) outcome_.wait();
}

std::optional<Result<Done>> Rebuild::poll() {
    if (outcome_.wait_for(Duration::zero()) != std::future_status::ready) {
        if (task_ == Task::rewind || task_ == Task::base_backup) watch_primary();
        return std::nullopt;
    }
    Result<Done> outcome = outcome_.get();
    if (!outcome && !cancel_cause_.empty()) return Error{cancel_cause_};
    return outcome;
}

// The tools would wait for a primary that has vanished for a very long time.
void Rebuild::watch_primary() {
    auto const survey = surveyor_.poll(installation_);
    if (!survey || cancelled_) return;
    if (*survey) {
        primary_seen_ = boot_now();
        backup_progress_ = (*survey)->backup_progress;
        std::lock_guard const lock(mutex_);
        if (source_history_.empty() || source_history_ == (*survey)->log.end.history()) return;
        cancel_cause_ = "the primary was restarted";
    } else {
        if (boot_now() - primary_seen_ < longest_silence) return;
        cancel_cause_ = survey->error();
    }
    cancelled_ = true;
    tools_.cancel();
}

std::string Rebuild::progress() const {
    std::lock_guard const lock(mutex_);
    return backup_progress_.empty() ? step_ : step_ + ": " + backup_progress_;
}

Result<Done> Rebuild::step(std::string const& description, Arguments command, Duration limit) {
    if (!description.empty()) {
        std::lock_guard const lock(mutex_);
        step_ = description;
    }
    auto const output = tools_.run(std::move(command), boot_now() + limit);
    if (!output) return output.failure();
    return Done{};
}

Result<Done> Rebuild::remove_new_copy() {
    if (!has_leftovers(installation_)) return Done{};
    return step({}, {"rm", "-rf", "--one-file-system", "--", new_copy_.path()}, longest_step);
}

Result<Done> Rebuild::run() {
    if (auto const removed = remove_new_copy(); !removed || task_ == Task::clean_up) return removed;
    Result<Done> outcome = task_ == Task::create ? create() : rebuild();
    if (!outcome) (void)remove_new_copy();
    return outcome;
}

Result<Done> Rebuild::create() {
    auto const made = step("creating an empty database",
                           {installation_.program("initdb"), "--pgdata", new_copy_.path(), "--encoding=UTF8", "--locale=C.UTF-8",
                            "--auth-local=peer", "--auth-host=scram-sha-256", "--data-checksums", "--no-sync"},
                           longest_step);
    if (!made) return made.failure();
    return install(false);
}

Result<Done> Rebuild::rebuild() {
    if (auto const stored = installation_.store_password(); !stored) return stored.failure();
    auto const survey = survey_peer(installation_, boot_now() + peer_statement_timeout);
    if (!survey) return survey.failure();
    {
        std::lock_guard const lock(mutex_);
        source_history_ = survey->log.end.history();
    }
    auto control = tools_.control_data(installation_.data, boot_now() + longest_step);
    // The server prints the identifier as a signed number, and pg_controldata prints it as an unsigned number.
    auto const system = static_cast<std::int64_t>(control ? number_in((*control)["Database system identifier"]) : 0);
    bool const same_system = std::to_string(system) == survey->log.end.system;
    Result<Done> made = Error{};
    if (task_ == Task::rewind && compared_history_ == survey->log.end.history()) {
        made = rewind(*survey);
        if (made) made = catch_up(*survey, same_system);
    }
    if (!made) {
        made = base_backup(*survey, made.error());
        if (made) made = catch_up(*survey, same_system);
    }
    if (!made) return made;
    // A different database may hold something that exists nowhere else, even if it looks empty.
    return install(!same_system);
}

// pg_rewind destroys its target if it fails, so it works on a copy. Some filesystems share the unchanged blocks.
Result<Done> Rebuild::rewind(Survey const& survey) {
    std::string const& peer = installation_.pair.peer;
    auto const copied = step("copying the old data before the rewind",
                             {"cp", "-a", "--reflink=auto", "-T", "--", installation_.data.path(), new_copy_.path()}, longest_step);
    if (!copied) return copied.failure();
    // Before the first checkpoint of the new timeline, pg_rewind reports that there is nothing to do.
    for (Timeline seen = survey.checkpoint_timeline; seen != survey.log.end.timeline;) {
        if (cancelled_) return Error{"the rewind was cancelled"};
        (void)run_on_peer(installation_, "CHECKPOINT", boot_now() + peer_statement_timeout);
        auto const again = survey_peer(installation_, boot_now() + peer_statement_timeout);
        if (!again) return again.failure();
        seen = again->checkpoint_timeline;
    }
    auto const rewound = step("rewinding to the log of " + peer,
                              {installation_.program("pg_rewind"), "--target-pgdata", new_copy_.path(), "--no-ensure-shutdown",
                               "--no-sync", "--source-server", installation_.peer_connection(rebuild_application)},
                              longest_step);
    if (!rewound) return rewound.failure();
    if (!new_copy_.contains("backup_label")) return Error{"pg_rewind found nothing to rewind"};
    // The recovery starts at the last common checkpoint, and would wait for a segment that the primary has removed.
    if (!has_first_segment(new_copy_.read("backup_label"), new_copy_.list("pg_wal")))
        return Error{"the primary no longer has the log of the last common checkpoint"};
    // The copy becomes consistent with a record after the end of the rewind, and an idle primary would not write one.
    auto const written =
        run_on_peer(installation_, "SELECT pg_logical_emit_message(true, 'clusterd', '')", boot_now() + peer_statement_timeout);
    if (!written) return written.failure();
    return Done{};
}

Result<Done> Rebuild::base_backup(Survey const& survey, std::string const& rewind_failure) {
    if (auto const removed = remove_new_copy(); !removed) return removed.failure();
    std::string const cause = rewind_failure.empty() ? "" : " (the rewind failed: " + rewind_failure + ")";
    return step("taking a base backup from " + installation_.pair.peer + cause,
                {installation_.program("pg_basebackup"), "--pgdata", new_copy_.path(), "--checkpoint=fast", "--wal-method=stream",
                 "--slot", survey.log.end.replica_name(), "--no-password", "--no-manifest", "--no-sync", "--dbname",
                 installation_.peer_connection(rebuild_application)},
                longest_step);
}

// Both tools bring the peer's configuration files. They stay only in a first replica.
Result<Done> Rebuild::keep_configuration() {
    Arguments command{"cp", "-a", "--remove-destination", "--target-directory", new_copy_.path(), "--"};
    std::size_t const without_files = command.size();
    for (std::string const& name : installation_.data.list())
        if (is_configuration_file(name)) command.push_back(installation_.data.path() + "/" + name);
    if (command.size() == without_files) return Done{};
    return step({}, std::move(command), longest_step);
}

// The server replays the log until the copy is consistent, and exits. It admits no client.
Result<Done> Rebuild::catch_up(Survey const& survey, bool same_system) {
    if (new_copy_.promotions() != survey.log.end.promotions) return Error{"the primary was restarted"};
    Result<Done> done = new_copy_.drop_id();
    if (done && same_system) done = keep_configuration();
    if (done) done = new_copy_.write("standby.signal", "");
    if (!done) return done;
    Arguments command{installation_.program("postgres")};
    append(command, installation_.server_arguments(new_copy_));
    append_settings(command, {"hot_standby=off",
                              "listen_addresses=",
                              fmt::format("unix_socket_directories=@clusterd-{}", draw_copy_id()),
                              "ssl=off",
                              "archive_mode=off",
                              "logging_collector=off",
                              "log_destination=stderr",
                              "wal_log_hints=on",
                              "wal_level=replica",
                              "recovery_target_lsn=",
                              "recovery_target_name=",
                              "recovery_target_time=",
                              "recovery_target_xid=",
                              "recovery_target=immediate",
                              "recovery_target_action=shutdown",
                              "recovery_target_timeline=latest",
                              "recovery_min_apply_delay=0",
                              "fsync=off",
                              "wal_retrieve_retry_interval=200ms",
                              "primary_slot_name=" + survey.log.end.replica_name(),
                              "primary_conninfo=" + installation_.peer_connection(rebuild_application)});
    return step("replaying the log of " + installation_.pair.peer, std::move(command),
                shortest_catch_up_limit + (boot_now() - began_) * 10);
}

// The old copy takes the place of the new one. Under the name "new", the next clean-up removes it.
Result<Done> Rebuild::install(bool keep_old) {
    // The earlier steps flush nothing, because one flush of the filesystem is much faster than one for each file.
    Arguments flush{"sync", "--file-system", "--", new_copy_.path()};
    for (std::string const& tablespace : new_copy_.list("pg_tblspc"))
        flush.push_back(new_copy_.path() + "/pg_tblspc/" + tablespace);
    auto const flushed = step("flushing the new copy to the disk", std::move(flush), longest_step);
    if (!flushed) return flushed.failure();
    Provenance const provenance(installation_);
    if (auto const adopted = provenance.adopt(new_copy_); !adopted) return adopted.failure();
    if (task_ == Task::create && !installation_.data.is_empty())
        return Error{installation_.data.path() + " has been filled meanwhile"};
    if (auto const unchanged = provenance.check_replaceable(); !unchanged) return unchanged.failure();
    if (!keep_old) return exchange_with_data(installation_, "new");
    std::string const name = fmt::format("replaced-{}", std::time(nullptr));
    auto const renamed = step({}, {"mv", "-T", "--", new_copy_.path(), installation_.work.path() + "/" + name}, longest_step);
    if (!renamed) return renamed.failure();
    return exchange_with_data(installation_, name);
}

}  // namespace clusterd::postgres
