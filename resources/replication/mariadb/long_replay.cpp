#include "resources/replication/mariadb/long_replay.hpp"

#include "clusterd/core/model/copy_backlog.hpp"
#include "clusterd/core/model/copy_upkeep.hpp"
#include "clusterd/platform/os/clock.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <utility>

namespace clusterd::mariadb {
namespace {

constexpr Duration long_transaction = std::chrono::seconds(3);
constexpr Duration reader_ending_pace = std::chrono::milliseconds(200);
constexpr Duration reading_measure_pace = std::chrono::seconds(1);

// The server's own positions advance only at a commit. Its descriptor shows how far it has read, unless its last act was to append.
std::uint64_t read_offset_in(int pid, std::string const& file_name) {
    namespace fs = std::filesystem;
    std::error_code ignored;
    std::uint64_t offset = 0;
    for (fs::directory_iterator entry(fmt::format("/proc/{}/fd", pid), ignored), end; entry != end; entry.increment(ignored)) {
        if (fs::read_symlink(entry->path(), ignored).filename() != file_name) continue;
        std::string label;
        std::uint64_t position = 0;
        std::ifstream(fmt::format("/proc/{}/fdinfo/{}", pid, entry->path().filename().string())) >> label >> position;
        if (position < fs::file_size(entry->path(), ignored)) offset = std::max(offset, position);
    }
    return offset;
}

}  // namespace

void LongReplay::look(Control& control, ServerStatus const& status, int pid, bool is_awaited, CopyState& state, Instant deadline) {
    Instant const now = boot_now();
    bool const applies = status.read_only && status.backlog() != 0 && status.applying && status.apply_error.empty();
    if (!applies || status.applied != applied_) {
        applied_ = status.applied;
        applied_since_ = read_since_ = forever;
        bytes_read_ = 0;
        seconds_per_byte_ = 0;
    }
    if (!applies) return;
    applied_since_ = std::min(applied_since_, now);
    if (!status.receiving) state.attributes[copy_applying_key] = "1";
    if (!status.receiving && is_awaited && now >= readers_due_) {
        readers_due_ = now + reader_ending_pace;
        (void)control.end_readers(deadline);
    }
    if (now - applied_since_ < long_transaction) return;
    if (now >= measure_due_) measure(control, pid, deadline);
    describe(status, state);
}

// A table without a key is scanned for each row, and the later rows cost more. So only the latest speed counts.
void LongReplay::measure(Control& control, int pid, Instant deadline) {
    measure_due_ = boot_now() + reading_measure_pace;
    auto row = control.session().first_row("SHOW SLAVE STATUS", deadline);
    if (!row) return;
    std::uint64_t const offset = read_offset_in(pid, (*row)["Relay_Log_File"]);
    std::uint64_t const read = offset - std::min(offset, number_in(*row, "Relay_Log_Pos"));
    if (read <= bytes_read_) return;
    if (read_since_ != forever)
        seconds_per_byte_ = static_cast<double>(to_ms(boot_now() - read_since_)) / 1000 / static_cast<double>(read - bytes_read_);
    read_since_ = boot_now();
    bytes_read_ = read;
}

void LongReplay::describe(ServerStatus const& status, CopyState& state) const {
    std::uint64_t const unread = status.unapplied_bytes - std::min(status.unapplied_bytes, bytes_read_);
    state.attributes[replay_open_ended_key] = "1";
    state.attributes[replay_ms_key] =
        std::to_string(1000 * static_cast<std::uint64_t>(seconds_per_byte_ * static_cast<double>(unread)));
    if (!state.message.empty()) return;
    state.message = fmt::format("one transaction has been running or waiting for {} s", to_ms(boot_now() - applied_since_) / 1000);
    if (bytes_read_ != 0 && unread != 0)
        state.message += fmt::format(", and {} % of the backlog is read", 100 * bytes_read_ / status.unapplied_bytes);
}

}  // namespace clusterd::mariadb
