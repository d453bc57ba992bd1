#include "resources/replication/postgres/provenance.hpp"

#include "clusterd/platform/os/files.hpp"
#include "resources/replication/postgres/history.hpp"

#include <fmt/format.h>

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>
#include <algorithm>
#include <cerrno>
#include <cstdlib>

namespace clusterd::postgres {
namespace {

constexpr char const* seal_file = "clusterd.seal";
constexpr char const* control_file = "global/pg_control";
constexpr char const* options_file = "postmaster.opts";
constexpr char const* start_setting = "clusterd.start=";
// This file is in the work directory. It tells a restored backup without a seal from a copy that version 0.2.0 has left.
constexpr char const* sealed_before_file = "sealed";

using FileStatus = struct statx;

// It is all zeros for a missing file. So is the birth time on a filesystem that has none.
FileStatus status_at(int directory, std::string const& path) {
    FileStatus status{};
    if (statx(directory, path.c_str(), AT_EMPTY_PATH, STATX_BASIC_STATS | STATX_BTIME, &status) != 0) return {};
    if ((status.stx_mask & STATX_BTIME) == 0) status.stx_btime = {};
    return status;
}

FileStatus status_in(DataDirectory const& directory, std::string const& name) {
    ActingAs const acting(directory.owner());
    return status_at(AT_FDCWD, directory.path() + "/" + name);
}

std::string identity_of(FileStatus const& status) {
    return fmt::format("{}/{}.{}", status.stx_ino, status.stx_btime.tv_sec, status.stx_btime.tv_nsec);
}

std::string last_start_time(DataDirectory const& directory) {
    FileStatus const status = status_in(directory, options_file);
    return fmt::format("{}.{}", status.stx_mtime.tv_sec, status.stx_mtime.tv_nsec);
}

bool last_start_had(DataDirectory const& directory, std::string const& text) {
    return directory.read(options_file).find(text) != std::string::npos;
}

// The server does not flush that file, so a power cut can empty it.
bool last_start_is_known(DataDirectory const& directory) {
    return last_start_had(directory, "\n");
}

bool last_start_was_unnumbered(DataDirectory const& directory) {
    return last_start_had(directory, R"("wal_retrieve_retry_interval=1s" "-c" "wal_receiver_timeout=10s")") &&
           !last_start_had(directory, start_setting);
}

// It is empty without a guard.
std::string seal_serial_path(Installation const& installation) {
    char const* const state = std::getenv("CLUSTERD_STATE_DIR");
    return state != nullptr ? fmt::format("{}/postgres-{}.seal", state, installation.resource) : std::string();
}

ControlHead control_head(DataDirectory const& directory) {
    return parse_control_head(directory.read(control_file));
}

bool has_no_copy(DataDirectory const& directory) {
    return directory.is_empty() || directory.is_incomplete();
}

bool was_promoted_by_hand(DataDirectory const& directory) {
    Promotions const promotions = directory.promotions();
    return !promotions.empty() && control_head(directory).timeline > promotions.rbegin()->first;
}

}  // namespace

// A rebuild by version 0.2.0 brings the peer's seal.
std::optional<Seal> Provenance::stored_seal() const {
    std::optional<Seal> const seal = parse_seal(installation_.data.read(seal_file));
    return seal && seal->node == installation_.pair.node ? seal : std::nullopt;
}

Provenance::Change Provenance::change_without_seal() const {
    DataDirectory const& data = installation_.data;
    FileStatus const control = status_in(data, control_file);
    auto const is_younger_than_data = [&](FileStatus const& file) { return file.stx_btime.tv_sec > control.stx_mtime.tv_sec + 1; };
    // If the work directory was copied as well, the whole node has moved to another disk.
    bool const copied = is_younger_than_data(control) && !is_younger_than_data(status_in(installation_.work, "."));
    bool const restored = copied || data.contains("backup_label");
    if (restored || installation_.work.contains(sealed_before_file) || data.id(installation_.pair.node) == 0)
        return Change::unknown;
    return last_start_is_known(data) && !last_start_had(data, "recovery_target_xid=") ? Change::started_by_hand : Change::none;
}

Provenance::Change Provenance::change_since(std::optional<Seal> const& seal, bool own_server_runs) const {
    DataDirectory const& data = installation_.data;
    CopyId const id = data.id(installation_.pair.node);
    if (own_server_runs && id != 0 && last_start_was_unnumbered(data)) return Change::none;
    if (!own_server_runs && was_promoted_by_hand(data)) return Change::unknown;
    if (!seal) return change_without_seal();
    bool const same_files = seal->own_identity == identity_of(status_in(data, seal_file)) &&
                            seal->control_identity == identity_of(status_in(data, control_file));
    if (!same_files || seal->serial < last_serial() || (seal->id != 0 && seal->id != id)) return Change::unknown;
    if (own_server_runs) return Change::none;

    ControlHead const control = control_head(data);
    if (control.system != seal->system || control.checkpoint < seal->checkpoint) return Change::unknown;
    if (last_start_time(data) != seal->start_time) {
        bool const expected =
            seal->phase == Seal::Phase::starting &&
            (!last_start_is_known(data) || last_start_had(data, fmt::format("{}{}\"", start_setting, seal->serial)));
        bool const downgraded = last_start_was_unnumbered(data) && !seal->unnumbered_start;
        return expected || downgraded ? Change::none : Change::started_by_hand;
    }
    // Single-user mode leaves no options, but ends with a checkpoint.
    if (seal->phase == Seal::Phase::running && control.stopped_as_primary) return Change::started_by_hand;
    bool const still_stopped = control.stopped() && control.checkpoint == seal->checkpoint;
    return seal->phase == Seal::Phase::stopped && !still_stopped ? Change::started_by_hand : Change::none;
}

// Only the primary has the slot of the last promotion. The log from that slot's position on is what the replica will receive.
bool Provenance::primary_log_continues() const {
    DataDirectory const& data = installation_.data;
    LogEnd last;
    last.promotions = data.promotions();
    if (last.promotions.empty()) return false;
    last.timeline = last.promotions.rbegin()->first;
    if (data.newest_timeline(last.timeline) != last.timeline) return false;
    Lsn const needed = slot_position(data.read("pg_replslot/" + last.replica_name() + "/state"));
    return needed != 0 && std::ranges::any_of(data.list("pg_wal"), [&](std::string const& name) {
               return segment_contains(name, status_in(data, "pg_wal/" + name).stx_size, needed);
           });
}

Provenance::Verdict Provenance::inspect(bool own_server_runs) const {
    if (has_no_copy(installation_.data)) return {};
    std::optional<Seal> const seal = stored_seal();
    CopyId const id = seal && seal->id == 0 ? 0 : installation_.data.id(installation_.pair.node);
    Change const change = change_since(seal, own_server_runs);
    if (change == Change::none) return {id, seal && seal->foreign};
    if (!check_readable()) return {};
    return {change == Change::started_by_hand && primary_log_continues() ? id : 0, true};
}

Result<Done> Provenance::check_readable() const {
    DataDirectory const& data = installation_.data;
    if (data.list().empty() && !data.is_empty()) return Error{"cannot read the directory " + data.path() + ". Check its disk"};
    ActingAs const acting(data.owner());
    for (char const* name : {seal_file, id_file, promotions_file, options_file, control_file}) {
        std::string const path = data.path() + "/" + name;
        struct stat status{};
        if (lstat(path.c_str(), &status) != 0 && errno == ENOENT) continue;
        if (auto const text = os::read_file(path, largest_text); !text)
            return Error{text.error() + ". Check the disk, and that the user " + data.owner().name + " owns that file"};
    }
    return Done{};
}

Result<Done> Provenance::check_replaceable() const {
    if (installation_.data.running_server() == 0 && !inspect(false).foreign) return check_readable();
    return Error{"something other than clusterd has written to " + installation_.data.path() + ", so it was not replaced"};
}

// The rollback of a filesystem's snapshot restores even the inodes, so the state directory remembers the newest seal.
std::uint64_t Provenance::last_serial() const {
    auto const text = os::read_file(seal_serial_path(installation_), largest_text);
    std::string const path = installation_.data.path() + "\n";
    return text && text->starts_with(path) ? number_in(text->substr(path.size())) : 0;
}

std::uint64_t Provenance::next_serial() const {
    return std::max(last_serial(), stored_seal().value_or(Seal{}).serial) + 1;
}

Result<Done> Provenance::write_seal(DataDirectory const& directory, Verdict verdict, Seal::Phase phase) const {
    ControlHead const control = control_head(directory);
    Seal seal{.node = installation_.pair.node,
              .serial = next_serial(),
              .id = verdict.id,
              .foreign = verdict.foreign,
              .phase = phase == Seal::Phase::stopped && !control.stopped() ? Seal::Phase::running : phase,
              .system = control.system,
              .checkpoint = control.checkpoint,
              .start_time = last_start_time(directory),
              .unnumbered_start = last_start_was_unnumbered(directory),
              .control_identity = {},
              .own_identity = {}};
    ActingAs const acting(directory.owner());
    // A power cut must not take back what the seal describes. On overlayfs, a file gets its lasting identity when it is first
    // opened for writing.
    for (char const* name : {control_file, options_file}) {
        UniqueFd const file(open((directory.path() + "/" + name).c_str(), O_RDWR | O_CLOEXEC | O_NONBLOCK));
        if (file && fsync(file.get()) != 0) return Error{fmt::format("cannot flush {}/{} to the disk", directory.path(), name)};
    }
    seal.control_identity = identity_of(status_in(directory, control_file));
    auto const fill = [&seal](int file) {
        seal.own_identity = identity_of(status_at(file, ""));
        return os::write_all(file, format_seal(seal)) ? fsync(file) : -1;
    };
    // A backup program may read the directory as a member of its group.
    return os::replace_file(directory.path() + "/" + seal_file, "", {.mode = 0640, .sync = fill});
}

Result<Done> Provenance::store(Verdict verdict, Seal::Phase phase) const {
    std::uint64_t const serial = next_serial();
    if (auto const written = write_seal(installation_.data, verdict, phase); !written) return written.failure();
    if (phase == Seal::Phase::stopping) return Done{};  // A move is waiting, and the next seal follows at once.
    if (std::string const path = seal_serial_path(installation_); !path.empty())
        (void)os::replace_file(path, fmt::format("{}\n{}", installation_.data.path(), serial));
    if (auto const made = create_work_directory(installation_); !made) return made.failure();
    return installation_.work.write(sealed_before_file, "");
}

// Equal log positions say nothing about a changed copy. With a new name for the first timeline, it shares no history with any
// other.
Result<Done> Provenance::leave_history(bool foreign) const {
    DataDirectory const& data = installation_.data;
    Promotions promotions = data.promotions();
    promotions[1] = draw_copy_id();
    promotions.emplace(data.newest_timeline(std::max<Timeline>(control_head(data).timeline, 1)), draw_copy_id());
    Result<Done> done = store({0, foreign || inspect(false).foreign}, Seal::Phase::stopped);
    if (done) done = data.drop_id();
    if (done) done = data.set_promotions(promotions);
    return done && !foreign ? store({}, Seal::Phase::stopped) : done;
}

Result<std::string> Provenance::before_start() const {
    DataDirectory const& data = installation_.data;
    if (auto const readable = check_readable(); !readable) return readable.failure();
    Verdict verdict = inspect(false);
    if (verdict.id == 0) {
        Result<Done> done = verdict.foreign ? leave_history(true) : Done{};
        if (done) done = data.draw_id(installation_.pair.node);
        if (!done) return done.failure();
        verdict.id = data.id(installation_.pair.node);
    }
    std::uint64_t const serial = next_serial();
    if (auto const stored = store(verdict, Seal::Phase::starting); !stored) return stored.failure();
    return fmt::format("{}{}", start_setting, serial);
}

void Provenance::note(Seal::Phase phase) const {
    bool const runs = phase != Seal::Phase::stopped;
    std::optional<Seal> seal = stored_seal();
    if (seal && seal->phase == Seal::Phase::running) seal->phase = Seal::Phase::stopping;  // The caller has seen this exit.
    if ((!runs && installation_.data.running_server() != 0) || change_since(seal, runs) != Change::none) return;
    CopyId const id = seal && seal->id == 0 ? 0 : installation_.data.id(installation_.pair.node);
    (void)store({id, seal && seal->foreign}, phase);
}

Result<Done> Provenance::claim(bool own_server_runs) const {
    Verdict const verdict = inspect(own_server_runs);
    if (!verdict.foreign) return Done{};
    if (verdict.id == 0) return leave_history(false);
    return store({verdict.id, false}, own_server_runs ? Seal::Phase::running : Seal::Phase::stopped);
}

Result<Done> Provenance::before_rewind() const {
    if (has_no_copy(installation_.data)) return Done{};
    auto const stored = store({}, Seal::Phase::stopped);
    return stored ? installation_.data.drop_id() : stored;
}

Result<Done> Provenance::before_replacement() const {
    return has_no_copy(installation_.data) ? Done{} : leave_history(false);
}

// A missing id also makes the copy foreign, and its removal needs no free space.
void Provenance::distrust() const {
    (void)installation_.data.drop_id();
}

Result<Done> Provenance::adopt(DataDirectory const& new_copy) const {
    if (auto const drawn = new_copy.draw_id(installation_.pair.node); !drawn) return drawn.failure();
    return write_seal(new_copy, {new_copy.id(installation_.pair.node), false}, Seal::Phase::stopped);
}

}  // namespace clusterd::postgres
