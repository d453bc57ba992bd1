#include "resources/replication/redis/provenance.hpp"

#include "clusterd/platform/os/clock.hpp"
#include "clusterd/platform/os/files.hpp"
#include "resources/replication/detached_work.hpp"

#include <fmt/format.h>

#include <fcntl.h>
#include <unistd.h>
#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cstdlib>
#include <fstream>
#include <sstream>

namespace clusterd::redis {
namespace {

constexpr char const* files_record_file = "clusterd.files";
constexpr char const* history_note_file = "clusterd.history";
constexpr char const* foreign_mark_file = "clusterd.foreign";
constexpr char const* any_history = "any";

// A container boots without its kernel, so the start of process 1 counts as the boot.
std::int64_t init_start_ns() {
    constexpr int fields_before_start_time = 19;
    auto const status = os::read_file("/proc/1/stat", 4096);
    std::istringstream fields(status ? status->substr(status->rfind(')') + 1) : "");
    std::string skipped;
    for (int field = 0; field < fields_before_start_time; ++field) fields >> skipped;
    std::int64_t ticks = 0;
    fields >> ticks;
    return ticks * (ns_per_second / sysconf(_SC_CLK_TCK));
}

std::string const& name_of_this_boot() {
    static std::string const name = [] {
        auto const id = os::read_file("/proc/sys/kernel/random/boot_id", 64);
        return fmt::format("{}/{}", id ? id->substr(0, id->find('\n')) : "", init_start_ns());
    }();
    return name;
}

// If the clock has lost its time during the power cut, the times prove nothing.
bool was_written_after_reboot(FilesRecord const& record, FileStamp const& file) {
    std::int64_t const now_ns = std::chrono::nanoseconds(std::chrono::system_clock::now().time_since_epoch()).count();
    std::int64_t const boot_ns = now_ns - boot_now().ns + init_start_ns();
    return record.boot != name_of_this_boot() && record.itself.modified_ns < boot_ns && boot_ns < file.modified_ns &&
           file.modified_ns <= now_ns;
}

// A filesystem's snapshot brings back the inodes too. So the time of the newest record is also kept outside the data directory.
std::string record_time_path(DataDirectory const& directory) {
    char const* const state = std::getenv("CLUSTERD_STATE_DIR");
    return state == nullptr || *state == '\0' ? "" : fmt::format("{}/redis-{}.recorded", state, directory.resource());
}

bool is_rolled_back(DataDirectory const& directory, FilesRecord const& record) {
    std::int64_t newest_ns = 0;
    std::ifstream(record_time_path(directory)) >> newest_ns;
    return record.itself.modified_ns < newest_ns;
}

bool is_increment(std::string const& name) {
    return name.ends_with(".incr.aof");
}

bool has_later_increment(FileStamps const& files, std::string const& name) {
    return std::ranges::any_of(files, [&](auto const& other) {
        return is_increment(other.first) && std::pair(other.first.size(), other.first) > std::pair(name.size(), name);
    });
}

}  // namespace

bool is_copied_snapshot(SnapshotHeader const& header, FileStamp const& stamp) {
    constexpr std::int64_t longest_stall_s = 60;
    if (header.begun_s == 0 || stamp.created_ns == 0) return false;
    std::int64_t const created_s = stamp.created_ns / ns_per_second;
    // The header has the time of a coarse clock, which can lag by a tick.
    return stamp.created_ns - ns_per_second / 50 > (header.begun_s + 1) * ns_per_second ||
           created_s < header.begun_s - longest_stall_s;
}

bool Provenance::is_own_snapshot(std::string const& name, FileStamp const& stamp) const {
    std::optional<SnapshotHeader> const header = snapshot_header(directory_, name);
    if (!header) return true;  // The server will report the damage.
    if (is_copied_snapshot(*header, stamp)) return false;
    std::istringstream note(directory_.read(history_note_file, longest_record));
    std::string boot;
    std::string history;
    std::int64_t seen_ns = 0;
    if (!(note >> boot >> seen_ns >> history) || boot != name_of_this_boot()) return true;
    return seen_ns == stamp.modified_ns || history == any_history || history == header->history;
}

bool Provenance::is_own_work(FilesRecord const& record, DataLayout const& layout, FileStamps const& files,
                             std::string const& name) const {
    FileStamp const& stamp = files.at(name);
    FileStamp const before = record.files.contains(name) ? record.files.at(name) : FileStamp{};
    if (stamp == before) return true;
    // A snapshot can become the base of the append-only file.
    if (record.files.contains(layout.snapshot) && stamp == record.files.at(layout.snapshot)) return true;
    if (record.phase == Phase::stopped) return false;
    bool const same_file = stamp.is_same_file(before);
    // redis-check-aof repairs a file by shortening it.
    if (is_increment(name) && same_file && stamp.size < before.size) return true;
    if (record.phase == Phase::crashed || was_written_after_reboot(record, stamp)) return false;
    if (stamp.modified_ns < stamp.created_ns) return false;  // It was copied together with its old time.
    if (is_increment(name)) {
        // A rewrite that fails also repeats SELECT, but is followed by a later file.
        if (record.phase == Phase::receiving || has_later_increment(files, name)) return true;
        return !shows_second_server(file_part(directory_, name, same_file ? before.size : 0, longest_examined_log));
    }
    if (same_file && stamp.created_ns != 0) return false;  // Redis changes no other file in place.
    return name != layout.snapshot || record.phase == Phase::receiving || is_own_snapshot(name, stamp);
}

bool Provenance::is_readable() const {
    UniqueFd const directory = directory_.open_file(".", O_RDONLY);
    UniqueFd const file(openat(directory.get(), files_record_file, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC));
    return file ? static_cast<bool>(os::read_up_to(file.get(), longest_record)) : errno == ENOENT;
}

std::set<std::string> Provenance::foreign_files(DataLayout const& layout) const {
    std::optional<FileStamp> const stored = file_stamp(directory_, files_record_file);
    if (stored && stored->size == 0) return {};
    std::optional<FilesRecord> const record = decode_files_record(directory_.read(files_record_file, longest_files_record));
    bool const is_original = stored && record && stored->is_same_file(record->itself) && !is_rolled_back(directory_, *record);
    // Version 0.2.0 keeps no record, and may also have run after this version.
    std::optional<FileStamp> const started = file_stamp(directory_, configuration_file);
    bool const predates_records = started && (!stored || started->modified_ns > stored->modified_ns) &&
                                  !directory_.read(configuration_file, longest_configuration).starts_with(configuration_heading);
    if (predates_records && (directory_.clean_stop() || !file_stamp(directory_, clean_stop_file))) return {};

    FileStamps const files = data_files(directory_, layout);
    std::set<std::string> foreign;
    for (auto const& [name, stamp] : files)
        if (!is_original || !is_own_work(*record, layout, files, name)) foreign.insert(name);
    return foreign;
}

bool Provenance::awaits_end() const {
    std::optional<FilesRecord> const record = decode_files_record(directory_.read(files_record_file, longest_files_record));
    return record && (record->phase == Phase::running || record->phase == Phase::receiving);
}

bool Provenance::had_log(DataLayout const& layout) const {
    std::optional<FilesRecord> const record = decode_files_record(directory_.read(files_record_file, longest_files_record));
    return record && record->files.size() > record->files.count(layout.snapshot);
}

void Provenance::record(DataLayout const& layout, Phase phase) const {
    FilesRecord next{.phase = phase, .boot = name_of_this_boot(), .itself = {}, .files = data_files(directory_, layout)};
    // Otherwise a power cut could change a file's size or time.
    for (auto const& [name, stamp] : next.files) fsync(directory_.open_file(name, O_RDONLY).get());
    auto const written = directory_.write_with(files_record_file, [&](int file) {
        next.itself = file_stamp(file).value_or(FileStamp{});
        return os::write_all(file, encode(next)) ? fsync(file) : -1;
    });
    if (written)
        std::ofstream(record_time_path(directory_)) << next.itself.modified_ns << '\n';
    else
        (void)directory_.write_with(files_record_file, fsync);
}

void Provenance::observe(DataLayout const& layout, Info const& server) {
    bool const saves_history = server.is_primary() ? server.number("repl_backlog_active") != 0 : server.link_is_up();
    bool const is_certain = saves_history && server.number("rdb_bgsave_in_progress") == 0;
    std::string note =
        fmt::format("{} {} {}\n", name_of_this_boot(), file_stamp(directory_, layout.snapshot).value_or(FileStamp{}).modified_ns,
                    is_certain ? server.position().history : any_history);
    if (note == noted_ || (noting_.valid() && !has_result(noting_))) return;
    noting_ = std::async(std::launch::async, [this, note] { directory_.write_unsynced(history_note_file, note); });
    noted_ = std::move(note);
}

bool Provenance::is_marked() const {
    return file_stamp(directory_, foreign_mark_file).has_value();
}

Result<Done> Provenance::mark() const {
    auto const marked = is_marked() ? Done{} : directory_.write_with(foreign_mark_file, fsync);
    auto const forgotten = directory_.forget_clean_stop();
    return marked ? forgotten : marked;
}

Result<Done> Provenance::clear_mark() const {
    return directory_.remove(foreign_mark_file);
}

}  // namespace clusterd::redis
