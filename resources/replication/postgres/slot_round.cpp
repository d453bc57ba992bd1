#include "resources/replication/postgres/slot_round.hpp"

#include "resources/replication/postgres/slot_transfer.hpp"

#include <fmt/format.h>

#include <sstream>

namespace clusterd::postgres {
namespace {

constexpr std::uint64_t first_version_with_standby_slots = 16;

struct LogicalSlot {
    std::uint64_t database = 0;
    std::string kind;  // The database, the plugin and the options.
    std::string confirmed;
    bool valid = false;
    bool failover = false;
    bool synchronized = false;  // PostgreSQL's own worker maintains it.
};
using LogicalSlotMap = std::map<std::string, LogicalSlot>;

std::string slot_list_column() {
    return fmt::format(
        "string_agg(concat_ws(' ', slot_name, datoid, concat(datoid, two_phase, hashtext(plugin), to_jsonb(s) ->> 'failover'), "
        "confirmed_flush_lsn, {}::int, coalesce(to_jsonb(s) ->> 'failover', 'f')::bool::int, "
        "coalesce(to_jsonb(s) ->> 'synced', 'f')::bool::int), ' ')",
        slot_is_valid);
}

LogicalSlotMap slots_in(std::string const& column) {
    LogicalSlotMap slots;
    std::istringstream words(column);
    std::string name;
    for (LogicalSlot s; words >> name >> s.database >> s.kind >> s.confirmed >> s.valid >> s.failover >> s.synchronized;)
        if (is_slot_name(name)) slots[name] = s;
    return slots;
}

class SlotCopier : SlotTransfer {
public:
    SlotCopier(Installation const& installation, std::atomic<bool> const& cancelled)
        : SlotTransfer(installation, cancelled), installation_(installation) {}

    Result<SlotRound> run() {
        auto const primary = ask_primary(
            fmt::format("SELECT {}, {}, pg_is_in_recovery(), EXISTS (SELECT FROM pg_replication_slots WHERE slot_name ~ "
                        "'^clusterd_[0-9a-f]{{16}}$' AND catalog_xmin IS NOT NULL){} AND {}",
                        slot_list_column(), digest_of_slots, lasting_slots, slot_is_valid));
        if (!primary) return primary.failure();
        if (primary->is_true(2)) return Error{"the other server is not the primary"};
        LogicalSlotMap const wanted = slots_in(primary->text(0));
        Result<Done> done = read_replica();
        if (done) done = drop_useless(wanted);
        if (!done) return done.failure();
        for (auto const& [name, slot] : wanted)
            if (auto const kept = keep_up(name, slot); !kept) round_.problem = name + ": " + kept.error();
        if (round_.problem.empty() && !wanted.empty() && !primary->is_true(3))
            round_.problem = "the primary has not received the replica's hot_standby_feedback";
        if (round_.problem.empty()) round_.ready = primary->text(1);
        return round_;
    }

private:
    Result<Done> read_replica() {
        if (auto const opened = open(replica_, "postgres"); !opened) return opened.failure();
        auto const row = ask(replica_, fmt::format("SELECT {}, current_setting('hot_standby_feedback')::bool, "
                                                   "current_setting('sync_replication_slots', true)::bool{}",
                                                   slot_list_column(), lasting_slots));
        if (!row) return row.failure();
        present_ = slots_in(row->text(0));
        gives_feedback_ = row->is_true(1);
        has_worker_ = row->is_true(2);
        return Done{};
    }

    bool is_left_to_worker(LogicalSlot const& original) const { return has_worker_ && original.failover; }

    bool can_stand_for(LogicalSlot const& own, LogicalSlot const& original) const {
        return own.valid && gives_feedback_ && own.kind == original.kind && !is_left_to_worker(original);
    }

    Result<Done> drop_useless(LogicalSlotMap const& wanted) {
        std::string const earlier = " " + installation_.work.read(primary_slots_file) + " ";
        bool const has_own_slots = installation_.version() >= first_version_with_standby_slots;
        for (auto const& [name, own] : LogicalSlotMap(present_)) {
            bool const stays = wanted.contains(name) ? can_stand_for(own, wanted.at(name))
                                                     : has_own_slots && earlier.find(" " + name + " ") == std::string::npos;
            if (stays || own.synchronized) continue;
            auto const dropped =
                ask(replica_, fmt::format("SELECT pg_drop_replication_slot('{}') WHERE pg_is_in_recovery()", name));
            if (!dropped) return dropped.failure();
            present_.erase(name);
        }
        std::string names;
        for (auto const& slot : wanted) names += slot.first + " ";
        return installation_.work.write(primary_slots_file, names);
    }

    Result<Done> keep_up(std::string const& name, LogicalSlot const& original) {
        auto const own = present_.find(name);
        if (is_left_to_worker(original)) {
            if (own != present_.end() && own->second.valid) return Done{};
            return Error{"PostgreSQL has not synchronized this failover slot; see " + installation_.log_file()};
        }
        if (own == present_.end()) {
            auto const copied = copy(name);
            return copied ? Error{"the replica must restart to read the copied slot"} : copied.failure();
        }
        if (own->second.synchronized) return Error{"this failover slot needs sync_replication_slots = on"};
        return lsn_in(own->second.confirmed) < lsn_in(original.confirmed) ? advance(name, original) : Done{};
    }

    Result<Done> advance(std::string const& name, LogicalSlot const& original) {
        auto row = ask(replica_, fmt::format("SELECT datname FROM pg_database WHERE oid = {}", original.database));
        if (!row) return row.failure();
        PostgresSession session;
        if (auto const opened = open(session, row->text(0)); !opened) return opened.failure();
        row = ask(session, fmt::format("SELECT pg_replication_slot_advance(slot_name, {}){} AND slot_name = '{}' AND "
                                       "pg_is_in_recovery() AND confirmed_flush_lsn < pg_last_wal_replay_lsn()",
                                       sql_literal(original.confirmed), lasting_slots, name));
        if (!row) return row.failure();
        return Done{};
    }

    // The server does not start with a slot for which it has no room or the wrong wal_level. A promotion needs one more slot.
    Result<Done> copy(std::string const& name) {
        auto const state = fetch("pg_replslot/" + name + "/state");
        if (!state) return state.failure();
        auto const row = ask(replica_, R"(
            SELECT current_setting('wal_level') = 'logical', current_setting('max_replication_slots')::int - count(*),
                   pg_last_wal_replay_lsn() FROM pg_replication_slots)");
        if (!row) return row.failure();
        if (!row->is_true(0)) return Error{"the replica needs wal_level = logical, and a restart"};
        if (number_in(row->text(1)) < copied_ + 2) return Error{"the replica needs a higher max_replication_slots"};
        Lsn const begin = slot_position(*state);
        Lsn const replayed = lsn_in(row->text(2));
        if (begin == 0) return Error{"the slot's file has an unknown format"};
        if (begin > replayed) return Error{"the replica has not replayed the log up to the slot"};
        // Without this snapshot, the decoding would skip transactions until it has built a new one.
        std::string const snapshot_file = fmt::format("pg_logical/snapshots/{:X}-{:X}.snap", begin >> 32U, begin & 0xffffffffU);
        auto const snapshot = fetch(snapshot_file);
        if (!snapshot) return snapshot.failure();
        if (auto const fetched = fetch_log(replica_, begin); !fetched) return fetched.failure();
        if (!snapshot->empty()) round_.files[snapshot_file] = *snapshot;
        round_.files["pg_replslot/" + name + "/state"] = *state;
        ++copied_;
        return Done{};
    }

    Installation const& installation_;
    PostgresSession replica_;
    LogicalSlotMap present_;
    bool gives_feedback_ = false;
    bool has_worker_ = false;
    std::uint64_t copied_ = 0;
    SlotRound round_;
};

}  // namespace

SlotRound run_slot_round(Installation const& installation, std::atomic<bool> const& cancelled) {
    auto const round = SlotCopier(installation, cancelled).run();
    return round ? *round : SlotRound{.problem = round.error()};
}

}  // namespace clusterd::postgres
