#include "resources/replication/postgres/shutdown.hpp"

#include "clusterd/core/model/copy_upkeep.hpp"
#include "clusterd/core/model/copy_work.hpp"
#include "clusterd/platform/os/clock.hpp"
#include "resources/replication/postgres/server_children.hpp"
#include "resources/replication/postgres/tools.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <csignal>

namespace clusterd::postgres {
namespace {

// Each changed page is in the log once after a checkpoint, so the log's length bounds the work of the next checkpoint.
constexpr Lsn quickly_flushed_log = 16U << 20U;
constexpr Duration quick_checkpoint = std::chrono::milliseconds(250);
constexpr int most_checkpoints = 4;
constexpr Duration patience_with_senders = std::chrono::milliseconds(300);
constexpr Duration patience_with_archiver = std::chrono::milliseconds(60);

}  // namespace

void MovePreparation::reset() {
    session_.close();
    checkpoints_ = 0;
    replay_awaited_until_ = forever;
}

bool MovePreparation::has_much_to_write(Lsn end, Instant deadline) {
    if (end - redo_ > quickly_flushed_log && boot_now() >= next_redo_check_) {
        next_redo_check_ = boot_now() + std::chrono::seconds(1);
        auto const row = server_.query("SELECT redo_lsn FROM pg_control_checkpoint()", deadline);
        if (row) redo_ = std::min(lsn_in(row->text(0)), end);
    }
    return end - redo_ > quickly_flushed_log;
}

// Each checkpoint has to write only what has changed during the previous one.
bool MovePreparation::checkpoints_are_done(Instant deadline) {
    if (checkpoints_ == 0) {
        (void)server_.open(session_, deadline);
    } else if (session_.is_open()) {
        if (!session_.has_answer()) return false;
        bool const was_quick = boot_now() - checkpoint_began_ < quick_checkpoint;
        if (!session_.receive(deadline) || was_quick || checkpoints_ >= most_checkpoints) session_.close();
    }
    ++checkpoints_;
    checkpoint_began_ = boot_now();
    return !session_.is_open() || !session_.send("CHECKPOINT");
}

// The replica works off its backlog first, because the pages would change again meanwhile.
void MovePreparation::look(ServerView const& view, CopyView const& cluster, CopyState& state, Instant deadline) {
    bool const moving = cluster.properties.contains(copy_moving_key);
    if (!moving) reset();
    if (moving) replay_awaited_until_ = std::min(replay_awaited_until_, boot_now() + longest_move_preparation / 2);
    bool const awaits_replay = checkpoints_ == 0 && boot_now() < replay_awaited_until_ && cluster.peer &&
                               cluster.peer->attributes.contains(replay_bytes_key);
    bool unflushed = checkpoints_ != 0 || awaits_replay || has_much_to_write(view.end.lsn, deadline);
    if (moving && unflushed && !awaits_replay) unflushed = !checkpoints_are_done(deadline);
    if (unflushed) state.attributes[copy_unflushed_key] = "1";
}

void end_other_senders(Installation const& installation, int postmaster) {
    std::vector<int> senders = children_titled(postmaster, "walsender");
    for (int const own : children_titled(postmaster, std::string("walsender ") + replication_role)) std::erase(senders, own);
    signal_as(installation.data.owner(), senders, SIGTERM);
}

Result<ShutdownEnd> end_log(Installation const& installation, ServerProcess& process, bool hurries, Instant deadline) {
    Instant const began = boot_now();
    ServerActivity activity;
    bool without_sessions = false;  // Refused clients appear as processes again later.
    Instant archiving_until = forever;
    for (int signal = SIGINT; !process.end(signal, boot_now() + std::chrono::milliseconds(10)); signal = 0) {
        auto const status = process.status();
        if (!status) return status.failure();
        ControlHead const control = parse_control_head(installation.data.read("global/pg_control"));
        bool const is_slow = boot_now() - began >= patience_with_senders;
        without_sessions = without_sessions || (is_slow && sessions_have_ended(status->pid));
        bool const writes = without_sessions && activity.observe(status->pid);
        if (ms_left(deadline) <= 0 && control.stopped_as_primary) return ShutdownEnd::archiving;
        if (ms_left(deadline) <= 0)
            return writes ? Result<ShutdownEnd>(ShutdownEnd::checkpointing) : Error{"the server did not exit in time"};
        if (is_slow) end_other_senders(installation, status->pid);
        if (!hurries || !control.stopped_as_primary) continue;
        archiving_until = std::min(archiving_until, boot_now() + patience_with_archiver);
        if (boot_now() >= archiving_until && !children_titled(status->pid, "archiver").empty()) return ShutdownEnd::archiving;
    }
    return ShutdownEnd::exited;
}

// Unless the replication is asynchronous, the replica has confirmed the later commits. pg_waldump always fails at the log's end,
// and prints no position if no transaction has ended. Only its message then shows that it has read that far.
Result<LogPosition> position_after_commits(Installation const& installation, DriverContext const& context, LogEnd const& seen) {
    if (seen.lsn == 0) return Error{"the server did not exit in time"};
    if (installation.pair.mode != ReplicationMode::async) return LogPosition{seen.history(), seen.lsn};
    constexpr char const* last_position = R"("$0" "$@" 2>&1 | sed -nE 's/^WAL statistics between .* and (.*):$/\1/p
        s/.*(error in WAL record at|could not find a valid record after).*/-/p' | sort | tail -n 1)";
    auto const end = Tools(installation, context)
                         .run({"sh", "-c", last_position, installation.program("pg_waldump"), "--stats", "--rmgr=Transaction",
                               "--path", installation.data.path(), fmt::format("--timeline={}", seen.timeline),
                               fmt::format("--start={:X}/{:X}", seen.lsn >> 32U, seen.lsn & 0xFFFFFFFFU)},
                              boot_now() + std::chrono::seconds(1));
    if (!end || end->empty())
        return Error{"the server did not exit in time, and the end of its log cannot be read: " +
                     (end ? "pg_waldump did not reach it" : end.error())};
    return LogPosition{seen.history(), std::max(seen.lsn, lsn_in(*end))};
}

}  // namespace clusterd::postgres
