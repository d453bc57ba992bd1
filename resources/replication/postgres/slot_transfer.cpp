#include "resources/replication/postgres/slot_transfer.hpp"

#include "clusterd/platform/os/clock.hpp"
#include "resources/replication/postgres/local_server.hpp"
#include "resources/replication/postgres/survey.hpp"

#include <fmt/format.h>
#include <sodium.h>

#include <algorithm>
#include <sstream>

namespace clusterd::postgres {
namespace {

constexpr Duration slot_request_timeout = std::chrono::seconds(5);
constexpr Duration slot_work_timeout = std::chrono::minutes(30);
constexpr std::size_t fetched_piece = 4U << 20U;

// A receiver on an earlier timeline reads that timeline's segments and every later history file, which a base backup omits. The
// primary no longer writes to any of the listed files.
constexpr std::string_view finished_log_files_query = R"(
    SELECT string_agg(f, ' ') FROM pg_ls_dir('pg_wal', false, false) f, left(pg_walfile_name(pg_current_wal_flush_lsn()), 8) timeline
    WHERE (f ~ '^[0-9A-F]{{8}}[.]history$' AND left(f, 8) COLLATE "C" <= timeline)
    OR (f ~ '^[0-9A-F]{{24}}$' AND substr(f, 9) COLLATE "C" BETWEEN '{0}' AND '{1}' AND f <> timeline || '{1}'))";

bool is_history_file(std::string const& name) {
    return name.find_first_not_of("0123456789ABCDEF") == 8 && name.substr(8) == ".history";
}

}  // namespace

bool is_slot_name(std::string const& name) {
    return !name.empty() && name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789_") == std::string::npos;
}

Result<PostgresRow> SlotTransfer::ask_primary(std::string const& statement) const {
    auto row = run_on_peer(installation_, statement, boot_now() + slot_request_timeout);
    if (cancelled_) return Error{"the replica has stopped following"};
    return row;
}

Result<PostgresRow> SlotTransfer::ask(PostgresSession& session, std::string const& statement) const {
    if (cancelled_) return Error{"the replica has stopped following"};
    return session.query(statement, boot_now() + slot_work_timeout, [this] { return cancelled_.load(); });
}

Result<Done> SlotTransfer::open(PostgresSession& session, std::string const& database) const {
    return log_in_locally(session, installation_, {{"dbname", database}, {"application_name", "clusterd-slots"}},
                          boot_now() + slot_request_timeout);
}

Result<std::string> SlotTransfer::fetch(std::string const& path) const {
    std::string bytes;
    for (std::size_t size = fetched_piece; size == fetched_piece;) {
        auto const row = ask_primary(fmt::format("SELECT encode(pg_read_binary_file({}, {}, {}, true), 'hex')", sql_literal(path),
                                                 bytes.size(), fetched_piece));
        if (!row) return row.failure();
        std::string const digits = row->text(0);
        size = digits.size() / 2;
        bytes.resize(bytes.size() + size);
        auto* const piece = reinterpret_cast<unsigned char*>(bytes.data() + (bytes.size() - size));
        if (sodium_hex2bin(piece, size, digits.data(), digits.size(), nullptr, nullptr, nullptr) != 0)
            return Error{"the primary sent " + path + " in an unknown format"};
    }
    return bytes;
}

bool SlotTransfer::has_segment(Lsn position, std::uint64_t segment_size) const {
    return std::ranges::any_of(installation_.data.list("pg_wal"),
                               [&](std::string const& file) { return segment_contains(file, segment_size, position); });
}

Result<Done> SlotTransfer::fetch_log(PostgresSession& replica, Lsn from) const {
    // The shutdown then has little to write, and removes no further WAL.
    if (auto const flushed = ask(replica, "CHECKPOINT"); !flushed) return flushed.failure();
    auto const own = ask(replica, "SELECT pg_last_wal_replay_lsn(), pg_size_bytes(current_setting('wal_segment_size'))");
    if (!own) return own.failure();
    Lsn const replayed = lsn_in(own->text(0));
    std::uint64_t const size = number_in(own->text(1));
    if (size == 0) return Error{"the replica reported its segment size in an unknown format"};
    auto const listed = ask_primary(
        fmt::format(finished_log_files_query, segment_name(0, from, size).substr(8), segment_name(0, replayed, size).substr(8)));
    if (!listed) return listed.failure();
    std::istringstream names(listed->text(0));
    for (std::string name; names >> name;) {
        bool const is_segment = segment_start(name, size).has_value();
        if (!(is_segment || is_history_file(name)) || installation_.data.contains("pg_wal/" + name)) continue;
        auto const bytes = fetch("pg_wal/" + name);
        if (!bytes) return bytes.failure();
        if (is_segment ? bytes->size() != size : bytes->empty()) return Error{"the primary has removed pg_wal/" + name};
        Result<Done> done = installation_.data.write("pg_wal/archive_status/" + name + ".done", "");
        if (done) done = installation_.data.write("pg_wal/" + name, *bytes);
        if (!done) return done;
    }
    if (from >= replayed || has_segment(from, size)) return Done{};
    return Error{"the primary has removed the WAL that the slot needs"};
}

}  // namespace clusterd::postgres
