#include "resources/replication/postgres/archive_handover.hpp"

#include "clusterd/platform/os/clock.hpp"
#include "clusterd/platform/os/files.hpp"
#include "resources/replication/postgres/archive_watch.hpp"
#include "resources/replication/postgres/server_children.hpp"

#include <fmt/format.h>

#include <fcntl.h>
#include <algorithm>
#include <csignal>
#include <filesystem>
#include <utility>

namespace clusterd::postgres {
namespace {

constexpr char const* archived_key = "archived";
constexpr char const* archive_history_key = "archive-history";
constexpr char const* archive_timeline_key = "archive-timeline";
constexpr char const* archive_held_key = "archive-held";
constexpr char const* archiver_key = "archiver";

constexpr char const* archive_status = "pg_wal/archive_status/";
constexpr Duration archive_look_interval = std::chrono::milliseconds(250);
constexpr std::uint64_t attempts_of_archiver = 3;
constexpr int most_refusals = 2;

// One slot stays free for a promotion.
constexpr std::string_view archive_slot_statements = R"(
    SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots WHERE slot_name = '{0}' AND wal_status = 'lost';
    SELECT pg_create_physical_replication_slot('{0}', true) FROM pg_replication_slots
        HAVING count(*) FILTER (WHERE slot_name = '{0}') = 0 AND count(*) + 1 < current_setting('max_replication_slots')::int;
    SELECT pg_replication_slot_advance(slot_name, '0/0'::pg_lsn + {1}) FROM pg_replication_slots
        WHERE slot_name = '{0}' AND restart_lsn < '0/0'::pg_lsn + {1};
    SELECT min(restart_lsn) FROM pg_replication_slots WHERE slot_name = '{0}')";

// The name and the status of each file that waits for the archiver.
std::map<std::string, std::string> unarchived_files(DataDirectory const& data) {
    std::map<std::string, std::string> files;
    for (std::string const& entry : data.list(archive_status))
        if (entry.ends_with(".ready") || entry.ends_with(".postponed"))
            files[entry.substr(0, entry.rfind('.'))] = entry.substr(entry.rfind('.') + 1);
    return files;
}

Timeline timeline_of_file(std::string const& name) {
    return static_cast<Timeline>(number_in(name.substr(0, 8), 16));
}

}  // namespace

void ArchiveHandover::read_mode(Instant deadline) {
    auto const row = server_.query(
        "SELECT current_setting('archive_mode') = 'on', pg_size_bytes(current_setting('wal_segment_size'))", deadline);
    if (!row) return;
    mode_is_known_ = true;
    segment_size_ = row->is_true(0) ? number_in(row->text(1)) : 0;
    former_timeline_ = 0;
    held_ = archived_count_ = failed_count_ = 0;
    next_slot_check_ = long_ago;
    if (segment_size_ == 0) {
        (void)installation_.work.remove(archived_key);
        (void)server_.query(
            fmt::format("SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots WHERE slot_name = '{}'",
                        archive_slot),
            deadline);
    }
    ControlData stored = parse_control_data(installation_.work.read(archived_key));
    progress_ = {number_in(stored["archived"]), static_cast<Timeline>(number_in(stored["history"])),
                 static_cast<Timeline>(number_in(stored["timeline"]))};
}

// A flush could hold up the look, so the file keeps its size and is overwritten. An older position only repeats segments.
void ArchiveHandover::store(Progress const& progress) {
    Progress const before = std::exchange(progress_, progress);
    if (before == progress) return;
    former_timeline_ = 0;
    next_slot_check_ = long_ago;
    std::string const text =
        fmt::format("archived: {:20}\nhistory: {:10}\ntimeline: {:10}\n", progress.archived, progress.history, progress.timeline);
    if (before.archived == 0 || before.timeline != progress.timeline) {
        if (installation_.work.write(archived_key, text)) return;
    }
    ActingAs const acting(installation_.work.owner());
    UniqueFd const file(open((installation_.work.path() + "/" + archived_key).c_str(), O_WRONLY | O_CLOEXEC | O_NONBLOCK));
    if (file) (void)os::write_all(file.get(), text);
}

void ArchiveHandover::set_status(std::string const& name, std::string const& from, std::string const& to) const {
    ActingAs const acting(installation_.data.owner());
    std::string const stem = installation_.data.path() + "/" + archive_status + name + ".";
    std::error_code error;
    std::filesystem::rename(stem + from, stem + to, error);
    if (error && from == "done") UniqueFd const created(open((stem + to).c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0640));
}

void ArchiveHandover::wake_archiver() const {
    signal_as(installation_.data.owner(), children_titled(installation_.data.running_server(), "archiver"), SIGUSR1);
}

void ArchiveHandover::note_progress(Lsn end) {
    if (segment_size_ == 0 || progress_.timeline == 0 || !installation_.data.contains(archive_status)) return;
    Progress next{end - end % segment_size_, 0, progress_.timeline};
    inherited_.clear();
    for (auto const& [name, status] : unarchived_files(installation_.data)) {
        if (auto const start = segment_start(name, segment_size_)) next.archived = std::min(next.archived, *start);
        if (name.ends_with(".history") && next.history == 0) next.history = timeline_of_file(name);
        if (timeline_of_file(name) < next.timeline) inherited_[name] = status;
    }
    store(next);
}

// What this node has left as the primary must not be archived a second time after its next promotion.
void ArchiveHandover::follow(CopyProperties const& peer) {
    Progress const next{copy_number(peer, archived_key), static_cast<Timeline>(copy_number(peer, archive_history_key)), 0};
    if (next == progress_) return;
    for (auto const& [name, status] : unarchived_files(installation_.data)) {
        auto const start = segment_start(name, segment_size_);
        if (start ? *start < next.archived : name.ends_with(".history") && next.history == 0) set_status(name, status, "done");
    }
    store(next);
}

// The segment in which a timeline ends is archived under the name of the next timeline.
void ArchiveHandover::inherit(Timeline timeline, CopyProperties const& peer) {
    DataDirectory const& data = installation_.data;
    auto const ends = parse_switch_points(data.read(fmt::format("pg_wal/{:08X}.history", timeline)));
    if (!ends.empty() && copy_number(peer, archive_timeline_key) == ends.rbegin()->first) follow(peer);
    std::string missing;
    Lsn position = progress_.archived;
    for (auto const& [earlier, end] : ends) {
        if (progress_.archived == 0 || progress_.timeline != 0) break;
        if (progress_.history != 0 && earlier >= progress_.history)
            set_status(fmt::format("{:08X}.history", earlier), "done", "ready");
        for (; position + segment_size_ <= end; position += segment_size_) {
            std::string const name = segment_name(earlier, position, segment_size_);
            if (data.contains("pg_wal/" + name))
                set_status(name, "done", "ready");
            else if (missing.empty())
                missing = name;
        }
    }
    {
        ActingAs const acting(data.owner());
        (void)os::sync_directory_of(data.path() + "/" + archive_status + "any");
    }
    if (!missing.empty()) unrecorded_gap_ = missing;
    record_gap();
    store({progress_.archived, progress_.history, timeline});
    wake_archiver();
}

// The disk may be full.
void ArchiveHandover::record_gap() {
    if (!unrecorded_gap_.empty() && installation_.work.write(std::string(archive_gap_prefix) + unrecorded_gap_, ""))
        unrecorded_gap_.clear();
}

void ArchiveHandover::hold_log(Lsn from, Instant deadline) {
    if (boot_now() < next_slot_check_) return;
    auto const row = server_.query(fmt::format(archive_slot_statements, archive_slot, from), deadline);
    held_ = row ? lsn_in(row->text(0)) / segment_size_ * segment_size_ : 0;
    next_slot_check_ = boot_now() + std::chrono::seconds(held_ + segment_size_ <= from ? 1 : 10);
}

void ArchiveHandover::postpone(std::string const& name) {
    std::string const kept = fmt::format("{}/{}{}", installation_.work.path(), refused_segment_prefix, name);
    bool gives_up = refusals_[name] >= most_refusals;
    if (gives_up) {
        ActingAs const acting(installation_.data.owner());
        std::error_code error;
        gives_up = std::filesystem::copy_file(installation_.data.path() + "/pg_wal/" + name, kept,
                                              std::filesystem::copy_options::overwrite_existing, error);
    }
    set_status(name, "ready", gives_up ? "done" : "postponed");
    next_retry_ = boot_now() + std::chrono::minutes(1);
    wake_archiver();
}

// A lost primary may have archived a file after its last report. Many commands refuse a file that the archive has, and the
// archiver would never get past it.
void ArchiveHandover::pass_refused_files(Instant deadline) {
    if (inherited_.empty()) return refusals_.clear();
    auto const row = server_.query("SELECT archived_count, failed_count, last_failed_wal FROM pg_stat_archiver", deadline);
    if (!row) return;
    std::uint64_t const failed = number_in(row->text(1));
    bool const works = std::exchange(archived_count_, number_in(row->text(0))) < number_in(row->text(0));
    if (failed < failed_count_ || failed >= failed_count_ + attempts_of_archiver) {
        failed_count_ = failed;
        auto const refused = inherited_.find(row->text(2));
        if (refused != inherited_.end() && refused->second == "ready") postpone(refused->first);
    }
    if (!works && boot_now() < next_retry_) return;
    for (auto const& [name, status] : inherited_) {
        if (status != "postponed") continue;
        if (works) ++refusals_[name];
        set_status(name, status, "ready");
        wake_archiver();
    }
}

void ArchiveHandover::look(ServerView const& view, CopyProperties const& peer, Instant deadline) {
    if (!mode_is_known_) read_mode(deadline);
    if (segment_size_ == 0) return;
    if (view.streaming && copy_number(peer, archive_timeline_key) >= view.end.timeline) follow(peer);
    // From here on the WAL receiver writes the status files.
    if (Timeline const own = progress_.timeline; view.streaming && own != 0) {
        store({progress_.archived, progress_.history, 0});
        former_timeline_ = own;
    }
    if (boot_now() < next_look_) return;
    next_look_ = boot_now() + archive_look_interval;
    record_gap();
    if (view.primary && progress_.timeline != view.end.timeline && !peer.contains(archiver_key)) inherit(view.end.timeline, peer);
    if (view.primary && progress_.timeline == view.end.timeline) {
        note_progress(view.end.lsn);
        pass_refused_files(deadline);
    }
    // The primary has another archive_mode.
    unreported_since_ = view.streaming && !peer.contains(archived_key) ? std::min(unreported_since_, boot_now()) : forever;
    bool const unreported = unreported_since_ < boot_now() - std::chrono::seconds(30);
    if (unreported) store({});
    hold_log(unreported ? view.replayed : progress_.archived, deadline);
}

bool ArchiveHandover::peer_can_continue(CopyProperties const& peer) const {
    Lsn const held = copy_number(peer, archive_held_key);
    return peer.contains(archiver_key) && progress_.timeline != 0 && held != 0 && held <= progress_.archived;
}

void ArchiveHandover::publish(bool archiver_runs, CopyState& state) const {
    if (segment_size_ == 0) return;
    if (archiver_runs) state.attributes[archiver_key] = "1";
    state.attributes[archived_key] = std::to_string(progress_.archived);
    state.attributes[archive_history_key] = std::to_string(progress_.history);
    state.attributes[archive_timeline_key] = std::to_string(std::max(progress_.timeline, former_timeline_));
    state.attributes[archive_held_key] = std::to_string(held_);
}

}  // namespace clusterd::postgres
