#include "resources/replication/postgres/logical_slots.hpp"

#include "clusterd/core/model/copy_upkeep.hpp"
#include "clusterd/platform/os/clock.hpp"
#include "clusterd/platform/os/files.hpp"

#include <fmt/format.h>

#include <sys/stat.h>
#include <algorithm>
#include <cstdio>
#include <utility>

namespace clusterd::postgres {
namespace {

constexpr char const* slot_positions_key = "slot-positions";  // The primary's digest, which changes when a slot does.
constexpr char const* slots_ready_key = "slots-ready";        // SlotRound::ready.
constexpr Duration slot_round_pause = std::chrono::seconds(1);
constexpr Duration idle_slot_round_pause = std::chrono::seconds(30);
constexpr Duration longest_join_delay = std::chrono::seconds(5);
constexpr Duration slot_warning_delay = std::chrono::seconds(45);  // PostgreSQL's worker sleeps for up to 30 s.
constexpr int most_prompt_restarts = 3;
constexpr Duration fruitless_restart_pause = std::chrono::minutes(10);
constexpr std::uint64_t first_version_with_failover_slots = 17;

// The server does not start with a slot's directory that has no file, but it removes directories that end in ".tmp".
void install_slot(DataDirectory const& data, std::string const& directory, std::string const& state) {
    ActingAs const acting(data.owner());
    std::string const path = data.path() + "/" + directory;
    std::string const draft = path + ".tmp";
    mkdir(draft.c_str(), 0700);
    if (os::replace_file(draft + "/state", state, {.mode = 0600}) && std::rename(draft.c_str(), path.c_str()) == 0)
        (void)os::sync_directory_of(path);
}

}  // namespace

// Only a logical slot belongs to a database.
bool has_logical_slots(DataDirectory const& data) {
    constexpr std::size_t database_offset = 80;
    return std::ranges::any_of(data.list("pg_replslot"), [&data](std::string const& name) {
        return !name.starts_with("clusterd_") &&
               data.read("pg_replslot/" + name + "/state").find_first_not_of('\0', database_offset) < database_offset + 4;
    });
}

void LogicalSlots::look(ServerView const& view, CopyState& state, Instant deadline) {
    due_files_.clear();
    if (view.primary || !view.streaming) reset();
    if (view.primary) return look_at_primary(view, state, deadline);
    recorded_names_.clear();
    hold_subscribers_behind("", deadline);
    if (view.streaming) look_at_replica(state);
}

void LogicalSlots::reset() {
    cancelled_ = true;
    last_.reset();
    failing_since_ = forever;
    joining_until_ = boot_now() + longest_join_delay;
}

// A failover slot then sends nothing that a failover could lose. An administrator's own value stays.
void LogicalSlots::hold_subscribers_behind(std::string const& slot, Instant deadline) {
    if (awaited_slot_ == slot) return;
    if (installation_.version() >= first_version_with_failover_slots) {
        auto const row = server_.query("SHOW synchronized_standby_slots", deadline);
        if (!row) return;
        bool const is_ours = row->text(0).empty() || row->text(0).starts_with("clusterd_");
        if (is_ours && row->text(0) != slot) {
            auto const obstacle = server_.reload_obstacle(deadline);
            if (!obstacle || !obstacle->empty() || !server_.set("synchronized_standby_slots", slot, deadline)) return;
        }
    }
    awaited_slot_ = slot;
}

void LogicalSlots::look_at_primary(ServerView const& view, CopyState& state, Instant deadline) {
    if (!has_logical_slots(installation_.data)) return hold_subscribers_behind("", deadline);
    hold_subscribers_behind(view.synchronous_standby == view.end.replica_name() ? view.synchronous_standby : "", deadline);
    auto const row = server_.query(
        fmt::format("SELECT string_agg(slot_name, ' '), {}, sum(hashtext(concat(slot_name, confirmed_flush_lsn))){} AND {}",
                    digest_of_slots, lasting_slots, slot_is_valid),
        deadline);
    if (!row || row->text(0).empty()) return;
    if (row->text(0) != recorded_names_ && installation_.work.write(primary_slots_file, row->text(0)))
        recorded_names_ = row->text(0);
    state.attributes[slot_positions_key] = row->text(2);
    if (auto const replica = peer(); replica && copy_property(replica->attributes, slots_ready_key) != row->text(1))
        state.attributes[uncopied_key] = "a logical replication slot";
}

void LogicalSlots::advance_rounds(std::string const& positions) {
    Instant const now = boot_now();
    if (round_.valid()) {
        if (round_.wait_for(Duration::zero()) != std::future_status::ready) return;
        SlotRound finished = round_.get();
        if (cancelled_) return;
        failing_since_ = finished.problem.empty() ? forever : std::min(failing_since_, now);
        if (finished.problem.empty()) fruitless_restarts_ = 0;
        last_ = std::move(finished);
        return;
    }
    bool const is_settled = last_ && (!last_->files.empty() || (last_->problem.empty() && positions == last_positions_));
    if (last_ && now < last_began_ + (is_settled ? idle_slot_round_pause : slot_round_pause)) return;
    last_began_ = now;
    last_positions_ = positions;
    cancelled_ = false;
    if (positions.empty() && !has_logical_slots(installation_.data)) {
        last_ = SlotRound{};
        failing_since_ = forever;
        return;
    }
    round_ = std::async(std::launch::async, [this, found = installation_] { return run_slot_round(found, cancelled_); });
}

void LogicalSlots::look_at_replica(CopyState& state) {
    auto const primary = peer();
    if (primary) advance_rounds(copy_property(primary->attributes, slot_positions_key));
    // A replica that joins becomes current after the restart for its slots, and not just before it.
    if (!primary || (last_ && last_->files.empty())) joining_until_ = long_ago;
    if (boot_now() < joining_until_) state.streaming = false;
    if (!last_) return;
    if (!last_->files.empty()) ask_for_restart(state);
    if (!last_->ready.empty()) state.attributes[slots_ready_key] = last_->ready;
    if (failing_since_ != forever && boot_now() - failing_since_ >= slot_warning_delay)
        state.warning += fmt::format("{}A move or failover would lose a logical replication slot: {}.",
                                     state.warning.empty() ? "" : " ", last_->problem);
}

void LogicalSlots::ask_for_restart(CopyState& state) {
    if (fruitless_restarts_ >= most_prompt_restarts && boot_now() < last_restart_ + fruitless_restart_pause) return;
    due_files_ = last_->files;
    due_until_ = boot_now() + std::chrono::minutes(1);
    state.attributes[restart_wanted_key] = std::to_string(last_began_.ns);
}

// The snapshots come first. After a failure, the next round finds the slot missing.
void LogicalSlots::install() {
    awaited_slot_.reset();
    // After a longer stop, the directory may hold other data.
    if (due_files_.empty() || boot_now() > due_until_) return due_files_.clear();
    ++fruitless_restarts_;
    last_restart_ = boot_now();
    for (auto const& [path, bytes] : std::exchange(due_files_, {})) {
        if (path.starts_with("pg_replslot/"))
            install_slot(installation_.data, path.substr(0, path.rfind('/')), bytes);
        else if (!installation_.data.write(path, bytes))
            return;
    }
}

// A subscriber may have received the old primary's last, unconfirmed commits. It would skip new commits at the same positions.
void LogicalSlots::after_promotion(Instant deadline) {
    if (has_logical_slots(installation_.data)) (void)server_.query("SELECT pg_switch_wal()", deadline);
}

}  // namespace clusterd::postgres
