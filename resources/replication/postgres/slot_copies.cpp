#include "resources/replication/postgres/slot_copies.hpp"

#include "clusterd/core/model/copy_upkeep.hpp"
#include "clusterd/platform/os/clock.hpp"
#include "clusterd/platform/os/files.hpp"
#include "resources/replication/postgres/physical_slots.hpp"

#include <fmt/format.h>

#include <sys/stat.h>
#include <algorithm>
#include <cstdio>
#include <utility>

namespace clusterd::postgres {
namespace {

constexpr char const* slot_positions_key = "slot-positions";  // The primary's digest, which changes when a slot does.
constexpr char const* slots_ready_key = "slots-ready";        // SlotRound::ready.
// The same two digests for the physical slots, on the primary and the replica. Only older versions omit it.
constexpr char const* physical_slots_key = "physical-slots";
constexpr char const* no_slots = "-";
constexpr Duration physical_look_interval = std::chrono::seconds(2);
constexpr Duration patience_with_receivers = std::chrono::seconds(15);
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

void SlotCopies::look(ServerView const& view, CopyState& state, Instant deadline) {
    due_files_.clear();
    if (view.primary || !view.streaming) reset();
    if (view.primary) {
        look_at_primary(view, state, deadline);
        return look_at_physical_slots(state, deadline);
    }
    next_physical_look_ = long_ago;
    state.attributes[physical_slots_key] = no_slots;
    recorded_names_.clear();
    hold_subscribers_behind("", deadline);
    if (view.streaming) look_at_replica(state);
}

void SlotCopies::reset() {
    cancelled_ = true;
    last_.reset();
    failing_since_ = forever;
    joining_until_ = boot_now() + longest_join_delay;
}

// A failover slot then sends nothing that a failover could lose. An administrator's own value stays.
void SlotCopies::hold_subscribers_behind(std::string const& slot, Instant deadline) {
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

void SlotCopies::look_at_primary(ServerView const& view, CopyState& state, Instant deadline) {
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

// The digest of the positions changes once for each segment, because the server keeps whole segments.
void SlotCopies::look_at_physical_slots(CopyState& state, Instant deadline) {
    auto const is_users = [](std::string const& name) { return !name.starts_with("clusterd_"); };
    bool const may_move = context_.copy_view && context_.copy_view().properties.contains(server_request_key);
    if (may_move || boot_now() >= next_physical_look_) {
        next_physical_look_ = boot_now() + physical_look_interval;
        auto const row = std::ranges::none_of(installation_.data.list("pg_replslot"), is_users)
                             ? Result<PostgresRow>(PostgresRow{})
                             : server_.query(fmt::format("SELECT string_agg(slot_name, ' ' ORDER BY slot_name), {}, "
                                                         "sum(hashtext(concat(slot_name, pg_walfile_name(restart_lsn)))){}{}",
                                                         digest_of_slots, users_physical_slots, slot_is_not_lost),
                                             deadline);
        if (row) physical_slots_ = *row;
        if (row && !row->text(0).empty()) (void)installation_.work.write(primary_physical_slots_file, row->text(0) + " ");
    }
    std::string const names = physical_slots_.text(0);
    state.attributes[physical_slots_key] = names.empty() ? no_slots : physical_slots_.text(2);
    auto const replica = names.empty() ? std::nullopt : peer();
    std::string const ready = replica && replica->following ? copy_property(replica->attributes, physical_slots_key) : "";
    if (!ready.empty() && ready != physical_slots_.text(1))
        state.attributes.try_emplace(uncopied_key, "a physical replication slot");
}

void SlotCopies::advance_rounds(CopyProperties const& primary) {
    std::string const positions = copy_property(primary, slot_positions_key) + " " + copy_property(primary, physical_slots_key);
    Instant const now = boot_now();
    if (round_.valid()) {
        if (round_.wait_for(Duration::zero()) != std::future_status::ready) return;
        Rounds finished = round_.get();
        if (cancelled_) return;
        failing_since_ = finished.have_problem() ? std::min(failing_since_, now) : forever;
        if (!finished.have_problem()) fruitless_restarts_ = 0;
        last_ = std::move(finished);
        return;
    }
    bool const is_settled = last_ && (last_->have_files() || (!last_->have_problem() && positions == last_positions_));
    if (last_ && now < last_began_ + (is_settled ? idle_slot_round_pause : slot_round_pause)) return;
    last_began_ = now;
    last_positions_ = positions;
    cancelled_ = false;
    bool const logical = primary.contains(slot_positions_key) || has_logical_slots(installation_.data);
    bool const physical =
        copy_property(primary, physical_slots_key) != no_slots || !installation_.work.read(primary_physical_slots_file).empty();
    if (!logical && !physical) {
        last_ = Rounds{};
        failing_since_ = forever;
        return;
    }
    bool const is_overdue = failing_since_ != forever && now - failing_since_ >= patience_with_receivers;
    round_ = std::async(std::launch::async, [this, found = installation_, logical, physical, is_overdue] {
        Rounds rounds;
        if (logical) rounds.logical = run_slot_round(found, cancelled_);
        auto const pending = static_cast<std::size_t>(
            std::ranges::count_if(rounds.logical.files, [](auto const& file) { return file.first.starts_with("pg_replslot/"); }));
        if (physical) rounds.physical = run_physical_round(found, cancelled_, is_overdue, pending);
        return rounds;
    });
}

void SlotCopies::look_at_replica(CopyState& state) {
    auto const primary = peer();
    if (primary) advance_rounds(primary->attributes);
    // A replica that joins becomes current after the restart for its slots, and not just before it.
    if (!primary || (last_ && !last_->have_files())) joining_until_ = long_ago;
    if (boot_now() < joining_until_) state.streaming = false;
    if (!last_) return;
    if (last_->have_files()) ask_for_restart(state);
    if (!last_->logical.ready.empty()) state.attributes[slots_ready_key] = last_->logical.ready;
    if (!last_->physical.ready.empty()) state.attributes[physical_slots_key] = last_->physical.ready;
    if (failing_since_ == forever || boot_now() - failing_since_ < slot_warning_delay) return;
    for (auto const& [kind, problem] :
         {std::pair{"logical", last_->logical.problem}, std::pair{"physical", last_->physical.problem}})
        if (!problem.empty())
            state.warning += fmt::format("{}A move or failover would lose a {} replication slot: {}.",
                                         state.warning.empty() ? "" : " ", kind, problem);
}

void SlotCopies::ask_for_restart(CopyState& state) {
    if (fruitless_restarts_ >= most_prompt_restarts && boot_now() < last_restart_ + fruitless_restart_pause) return;
    due_files_ = last_->logical.files;
    due_files_.insert(last_->physical.files.begin(), last_->physical.files.end());
    due_until_ = boot_now() + std::chrono::minutes(1);
    state.attributes[restart_wanted_key] = std::to_string(last_began_.ns);
}

// The snapshots come first. After a failure, the next round finds the slot missing.
void SlotCopies::install() {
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
void SlotCopies::after_promotion(Instant deadline) {
    if (has_logical_slots(installation_.data)) (void)server_.query("SELECT pg_switch_wal()", deadline);
}

}  // namespace clusterd::postgres
