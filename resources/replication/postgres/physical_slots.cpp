#include "resources/replication/postgres/physical_slots.hpp"

#include "resources/replication/postgres/slot_transfer.hpp"

#include <fmt/format.h>

#include <sstream>

namespace clusterd::postgres {
namespace {

struct PhysicalSlot {
    Lsn position = 0;  // It is 0 for a slot that keeps no WAL.
    bool active = false;
    bool holds_rows = false;  // A receiver has sent hot_standby_feedback.
    bool lost = false;
};
using PhysicalSlotMap = std::map<std::string, PhysicalSlot>;

constexpr char const* physical_list_column =
    "string_agg(concat_ws(' ', slot_name, coalesce(restart_lsn - '0/0', 0), active::int, "
    "(xmin IS NOT NULL OR catalog_xmin IS NOT NULL)::int, (wal_status IS NOT DISTINCT FROM 'lost')::int), ' ')";

constexpr std::string_view physical_advance_statement =
    "SELECT pg_replication_slot_advance(slot_name, '0/0'::pg_lsn + {1}) FROM pg_replication_slots WHERE slot_name = '{0}' "
    "AND NOT active AND restart_lsn < least('0/0'::pg_lsn + {1}, "
    "CASE WHEN pg_is_in_recovery() THEN pg_last_wal_replay_lsn() ELSE pg_current_wal_flush_lsn() END)";

PhysicalSlotMap physical_slots_in(std::string const& column) {
    PhysicalSlotMap slots;
    std::istringstream words(column);
    std::string name;
    for (PhysicalSlot slot; words >> name >> slot.position >> slot.active >> slot.holds_rows >> slot.lost;)
        if (is_slot_name(name)) slots[name] = slot;
    return slots;
}

class PhysicalCopier : SlotTransfer {
public:
    PhysicalCopier(Installation const& installation, std::atomic<bool> const& cancelled, bool is_overdue, std::size_t pending)
        : SlotTransfer(installation, cancelled), work_(installation.work), is_overdue_(is_overdue), pending_(pending) {}

    Result<SlotRound> run() {
        auto const primary = ask_primary(fmt::format("SELECT {}, {}, pg_is_in_recovery(){}{}", physical_list_column,
                                                     digest_of_slots, users_physical_slots, slot_is_not_lost));
        if (!primary) return primary.failure();
        if (primary->is_true(2)) return Error{"the other server is not the primary"};
        PhysicalSlotMap const wanted = physical_slots_in(primary->text(0));
        Result<Done> done = read_replica();
        if (done) done = drop_abandoned(wanted);
        if (!done) return done.failure();
        for (auto const& [name, slot] : wanted)
            if (auto const kept = keep_up(name, slot); !kept) round_.problem = name + ": " + kept.error();
        if (round_.problem.empty()) round_.ready = primary->text(1);
        return round_;
    }

private:
    Result<Done> read_replica() {
        if (auto const opened = open(replica_, "postgres"); !opened) return opened.failure();
        auto const row = ask(replica_, fmt::format("SELECT {}, (SELECT redo_lsn FROM pg_control_checkpoint()), "
                                                   "pg_last_wal_replay_lsn(), pg_size_bytes(current_setting('wal_segment_size')){}",
                                                   physical_list_column, users_physical_slots));
        if (!row) return row.failure();
        present_ = physical_slots_in(row->text(0));
        restart_point_ = lsn_in(row->text(1));
        replayed_ = lsn_in(row->text(2));
        segment_size_ = number_in(row->text(3));
        if (segment_size_ == 0) return Error{"the replica reported its segment size in an unknown format"};
        return Done{};
    }

    Result<Done> drop(std::string const& name) {
        auto const row = ask(replica_, fmt::format("SELECT pg_drop_replication_slot('{}') WHERE pg_is_in_recovery()", name));
        if (!row) return row.failure();
        present_.erase(name);
        return Done{};
    }

    Result<Done> drop_abandoned(PhysicalSlotMap const& wanted) {
        std::string const earlier = " " + work_.read(primary_physical_slots_file) + " ";
        for (auto const& [name, own] : PhysicalSlotMap(present_)) {
            if (wanted.contains(name) || own.active || earlier.find(" " + name + " ") == std::string::npos) continue;
            if (auto const dropped = drop(name); !dropped) return dropped.failure();
        }
        std::string names;
        for (auto const& slot : wanted) names += slot.first + " ";
        return work_.write(primary_physical_slots_file, names);
    }

    // A promotion needs one more slot.
    Result<Done> create(std::string const& name, bool keeps_log) {
        auto const row = ask(replica_, fmt::format("SELECT (pg_create_physical_replication_slot('{}', {})).lsn FROM "
                                                   "pg_replication_slots HAVING count(*) + {} <= "
                                                   "current_setting('max_replication_slots')::int",
                                                   name, keeps_log, pending_ + 2));
        if (!row) return row.failure();
        if (!row->exists) return Error{"the replica needs a higher max_replication_slots"};
        present_[name] = {.position = lsn_in(row->text(0))};
        return Done{};
    }

    bool keeps(Lsn from, Lsn needed) const { return from != 0 && from / segment_size_ <= needed / segment_size_; }
    bool has_log_at(Lsn needed) const { return needed >= replayed_ || has_segment(needed, segment_size_); }

    // Advancing a slot does not release the rows that it holds, and the replica's feedback would make the primary keep them too.
    bool should_renew(PhysicalSlot const& own, Lsn needed) const {
        if (own.lost || (own.position == 0) != (needed == 0)) return true;
        return keeps(restart_point_, needed) && (own.holds_rows || !keeps(own.position, needed));
    }

    Result<Done> keep_up(std::string const& name, PhysicalSlot const& original) {
        Lsn const needed = original.position;
        if (auto const own = present_.find(name); own != present_.end()) {
            if (own->second.active) return advance_on_primary(name, original, own->second.position);
            if (auto const dropped = should_renew(own->second, needed) ? drop(name) : Done{}; !dropped) return dropped.failure();
        }
        if (auto const made = present_.contains(name) ? Done{} : create(name, needed != 0); !made) return made.failure();
        if (needed == 0) return Done{};
        bool const has_log = has_log_at(needed);
        if (has_log && keeps(present_[name].position, needed)) {
            auto const advanced = ask(replica_, fmt::format(physical_advance_statement, name, needed));
            if (!advanced) return advanced.failure();
            return Done{};
        }
        if (!is_overdue_ && (has_log || original.active)) return Error{"its receiver needs older WAL than the replica keeps"};
        auto const copied = copy(name, needed);
        return copied ? Error{"the replica must restart to read the copied slot"} : copied.failure();
    }

    // The receiver is connected to this node, so the primary's slot would otherwise stand still.
    Result<Done> advance_on_primary(std::string const& name, PhysicalSlot const& original, Lsn reached) const {
        if (original.active || reached <= original.position) return Done{};
        auto const advanced = ask_primary(fmt::format(physical_advance_statement, name, reached));
        if (!advanced) return advanced.failure();
        return Done{};
    }

    // The primary writes a slot's position to the file only at a checkpoint.
    Result<Done> copy(std::string const& name, Lsn needed) {
        std::string const file = "pg_replslot/" + name + "/state";
        auto state = fetch(file);
        if (state && !keeps(slot_position(*state), needed)) {
            auto const saved = ask_primary("CHECKPOINT");
            state = saved ? fetch(file) : saved.failure();
        }
        if (!state) return state.failure();
        if (!keeps(slot_position(*state), needed)) return Error{"the primary has not saved the slot's position"};
        Result<Done> done = fetch_log(replica_, needed);
        if (done) done = drop(name);
        if (!done) return done;
        round_.files[file] = *state;
        ++pending_;
        return Done{};
    }

    DataDirectory const& work_;
    bool const is_overdue_;
    std::size_t pending_;
    PostgresSession replica_;
    PhysicalSlotMap present_;
    Lsn restart_point_ = 0;
    Lsn replayed_ = 0;
    std::uint64_t segment_size_ = 0;
    SlotRound round_;
};

}  // namespace

SlotRound run_physical_round(Installation const& installation, std::atomic<bool> const& cancelled, bool is_overdue,
                             std::size_t pending) {
    auto const round = PhysicalCopier(installation, cancelled, is_overdue, pending).run();
    return round ? *round : SlotRound{.problem = round.error()};
}

}  // namespace clusterd::postgres
