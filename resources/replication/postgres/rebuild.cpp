#include "resources/replication/postgres/rebuild.hpp"

#include "resources/replication/differing_copy.hpp"
#include "resources/replication/postgres/provenance.hpp"

#include <fmt/format.h>

#include <fcntl.h>
#include <sys/stat.h>
#include <cstdio>
#include <cstring>
#include <ctime>

namespace clusterd::postgres {
namespace {

constexpr Duration longest_silence = std::chrono::seconds(8);
constexpr Duration shortest_catch_up_limit = std::chrono::minutes(5);

// This name is not the synchronous standby's, because a copy that may still be thrown away must not confirm a commit.
constexpr char const* rebuild_application = "clusterd-rebuild";

// The incomplete copy is the rest of a different database, which was being moved aside.
constexpr char const* keep_old_file = "keep-old";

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
      saved_configuration_(installation.work.path() + "/configuration", installation.work.owner()),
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
        if (task_ != Task::create && task_ != Task::clean_up) watch_primary();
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

void Rebuild::announce(std::string const& description) {
    std::lock_guard const lock(mutex_);
    step_ = description;
}

Result<Done> Rebuild::step(std::string const& description, Arguments command, Duration limit) {
    if (!description.empty()) announce(description);
    auto const output = tools_.run(std::move(command), boot_now() + limit);
    if (!output) return output.failure();
    return Done{};
}

Result<Done> Rebuild::remove_all(Arguments const& paths) {
    if (paths.empty()) return Done{};
    Arguments command{"rm", "-rf", "--one-file-system", "--"};
    append(command, paths);
    return step({}, std::move(command));
}

Result<Done> Rebuild::run() {
    if (auto const removed = remove_all(rebuild_leftovers(installation_)); !removed || task_ == Task::clean_up) return removed;
    Result<Done> outcome = task_ == Task::create ? create() : rebuild();
    DataDirectory const& data = installation_.data;
    if (!outcome) (void)remove_all(rebuild_leftovers(installation_));
    if (data.is_incomplete())
        (void)data.set_condition(DataDirectory::Condition::unusable, data.version());
    else if (saved_configuration_.contains("."))
        (void)remove_all({saved_configuration_.path()});
    return outcome;
}

Result<Done> Rebuild::create() {
    auto const layout = Layout::plan(installation_, {}, false);
    if (!layout) return layout.failure();
    Arguments command{installation_.program("initdb")};
    append(command, {"--pgdata", new_copy_.path(), "--encoding=UTF8", "--locale=C.UTF-8", "--auth-local=peer",
                     "--auth-host=scram-sha-256", "--data-checksums", "--no-sync"});
    append(command, layout->options());
    auto const made = step("creating an empty database", std::move(command));
    return made ? install(*layout, false) : made;
}

Result<Done> Rebuild::rebuild() {
    if (auto const stored = installation_.store_password(); !stored) return stored.failure();
    auto const survey = survey_peer(installation_, boot_now() + peer_statement_timeout);
    if (!survey) return survey.failure();
    {
        std::lock_guard const lock(mutex_);
        source_history_ = survey->log.end.history();
    }
    if (installation_.data.is_incomplete()) return base_backup(*survey, !installation_.work.contains(keep_old_file), {});
    if (auto const removed = installation_.work.remove(keep_old_file); !removed) return removed.failure();
    auto control = tools_.control_data(installation_.data, boot_now() + longest_step);
    // The server prints the identifier as a signed number, and pg_controldata prints it as an unsigned number.
    auto const system = static_cast<std::int64_t>(control ? number_in((*control)["Database system identifier"]) : 0);
    bool const same_system = std::to_string(system) == survey->log.end.system;
    if (auto const saved = save_configuration(same_system); !saved) return saved.failure();
    if (task_ != Task::rewind || compared_history_ != survey->log.end.history()) return base_backup(*survey, same_system, {});
    auto const rewound = rewind(*survey);
    if (rewound || cancelled_) return rewound;
    // The primary may have gone, or may have other tablespaces by now.
    auto const again = survey_peer(installation_, boot_now() + peer_statement_timeout);
    return again ? base_backup(*again, same_system, rewound.error()) : rewound;
}

Result<Done> Rebuild::base_backup(Survey const& survey, bool same_system, std::string const& rewind_failure) {
    auto const layout = Layout::plan(installation_, survey.layout, same_system);
    if (!layout) return layout.failure();
    Arguments command{installation_.program("pg_basebackup")};
    append(command,
           {"--pgdata", new_copy_.path(), "--checkpoint=fast", "--wal-method=stream", "--slot", survey.log.end.replica_name(),
            "--no-password", "--no-manifest", "--no-sync", "--dbname", installation_.peer_connection(rebuild_application)});
    append(command, layout->options());
    std::string const cause = rewind_failure.empty() ? "" : " (the rewind failed: " + rewind_failure + ")";
    Result<Done> done = same_system && installation_.data.is_incomplete() ? remove_all(table_directories(installation_)) : Done{};
    if (done) done = step("taking a base backup from " + installation_.pair.peer + cause, std::move(command));
    if (done) done = catch_up(new_copy_, survey);
    // A different database may hold something that exists nowhere else, even if it looks empty.
    return done ? install(*layout, !same_system || task_ == Task::backup_beside_old) : done;
}

// Both tools bring the peer's configuration files. They stay only in a first replica.
Result<Done> Rebuild::save_configuration(bool same_system) {
    Arguments files;
    for (std::string const& name : installation_.data.list()) {
        // The primary's settings would replace these anyway, but some only with another restart.
        if (task_ != Task::rewind && name == "postgresql.auto.conf") continue;
        if (same_system && is_configuration_file(name)) files.push_back(installation_.data.path() + "/" + name);
    }
    if (files.empty()) return remove_all({saved_configuration_.path()});
    Arguments command{"sh", "-ec", R"(rm -rf "$0"; mkdir "$0"; cp -a -- "$@" "$0"; sync --file-system "$0")",
                      saved_configuration_.path()};
    append(command, files);
    return step({}, std::move(command));
}

Result<Done> Rebuild::remove_configuration(DataDirectory const& copy) {
    Arguments paths;
    for (std::string const& name : saved_configuration_.list()) paths.push_back(copy.path() + "/" + name);
    return remove_all(paths);
}

Result<Done> Rebuild::restore_configuration(DataDirectory const& copy) {
    if (saved_configuration_.list().empty()) return Done{};
    Arguments command{"cp", "-a", "--target-directory", copy.path(), "--"};
    for (std::string const& name : saved_configuration_.list()) command.push_back(saved_configuration_.path() + "/" + name);
    auto const removed = remove_configuration(copy);
    return removed ? step({}, std::move(command)) : removed;
}

// The server replays the log until the copy is consistent, and exits. It admits no client.
Result<Done> Rebuild::catch_up(DataDirectory const& copy, Survey const& survey) {
    if (copy.promotions() != survey.log.end.promotions) return Error{"the primary was restarted"};
    Result<Done> done = copy.drop_id();
    if (done) done = restore_configuration(copy);
    if (done) done = copy.write("standby.signal", "");
    if (!done) return done;
    Arguments command{installation_.program("postgres")};
    append(command, installation_.server_arguments(copy));
    append_settings(command, {"hot_standby=off",
                              "listen_addresses=",
                              fmt::format("unix_socket_directories=@clusterd-{}", draw_copy_id()),
                              "ssl=off",
                              "archive_mode=off",
                              "restore_command=",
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
                              "wal_retrieve_retry_interval=50ms",
                              "primary_slot_name=" + survey.log.end.replica_name(),
                              "primary_conninfo=" + installation_.peer_connection(rebuild_application)});
    return step("replaying the log of " + installation_.pair.peer, std::move(command),
                shortest_catch_up_limit + (boot_now() - began_) * 10);
}

// The earlier steps flush nothing, because one flush of the filesystem is much faster than one for each file.
Result<Done> Rebuild::flush(DataDirectory const& copy) {
    Arguments command{"sync", "--file-system", "--", copy.path()};
    for (std::string const& directory : outside_directories(copy)) command.push_back(directory);
    return step("flushing the new copy to the disk", std::move(command));
}

Result<Done> Rebuild::complete_in_place() {
    DataDirectory const& data = installation_.data;
    Result<Done> done = flush(data);
    if (done && !data.is_incomplete()) return Error{data.path() + " was changed during the rebuild"};
    if (done) done = Provenance(installation_).adopt(data);
    return done ? data.set_condition(DataDirectory::Condition::complete, data.version()) : done;
}

Result<Done> Rebuild::install_in_parts(Layout const& layout, std::string const& kept_as) {
    DataDirectory const& data = installation_.data;
    DataDirectory const old(installation_.work.path() + "/" + (kept_as.empty() ? "old" : kept_as), data.owner());
    std::string const old_version = data.read("PG_VERSION");
    Result<Done> done = kept_as.empty() ? Done{} : installation_.work.write(keep_old_file, "");
    if (done) done = data.set_condition(DataDirectory::Condition::unusable, new_copy_.version());
    if (done) done = layout.move_in(new_copy_, old.path(), !kept_as.empty());
    if (done && !kept_as.empty()) done = old.write("PG_VERSION", old_version);
    if (done && !kept_as.empty() && !layout.old_wal().empty())
        done =
            step({}, {"mv", "-T", "--", layout.old_wal(), old.path() + (old.contains("pg_wal") ? "/pg_wal.earlier" : "/pg_wal")});
    return done ? complete_in_place() : done;
}

// The old copy takes the place of the new one. Under the name "new", the next clean-up removes it.
Result<Done> Rebuild::install(Layout const& layout, bool keep_old) {
    Provenance const provenance(installation_);
    Result<Done> done = flush(new_copy_);
    if (done && layout.is_plain()) done = provenance.adopt(new_copy_);
    if (done && task_ == Task::create && !installation_.data.is_empty())
        return Error{installation_.data.path() + " has been filled meanwhile"};
    if (done) done = provenance.check_replaceable();
    if (!done) return done;
    char const* const suffix = task_ == Task::backup_beside_old ? differing_suffix : "";
    std::string const kept_as = keep_old ? fmt::format("replaced-{}{}", std::time(nullptr), suffix) : "";
    if (!layout.is_plain()) return install_in_parts(layout, kept_as);
    if (!keep_old) return exchange_with_data(installation_, "new");
    done = step({}, {"mv", "-T", "--", new_copy_.path(), installation_.work.path() + "/" + kept_as});
    return done ? exchange_with_data(installation_, kept_as) : done;
}

}  // namespace clusterd::postgres
