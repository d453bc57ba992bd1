#include "resources/replication/mariadb/local_events.hpp"

#include "clusterd/platform/os/clock.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace clusterd::mariadb {
namespace {

constexpr char const* excused_note = ".clusterd/excused-gtids";
constexpr Duration checkpoint_interval = std::chrono::milliseconds(500);
constexpr std::size_t events_per_query = 5000;
constexpr std::uint64_t first_event_offset = 4;

Result<BinlogPlace> end_of_log(Session& server, Instant deadline) {
    auto rows = server.query("SHOW STATUS LIKE 'Binlog_snapshot_%'", deadline);
    if (!rows) return rows.failure();
    Row values;
    for (Row& row : *rows) values[row["Variable_name"]] = row["Value"];
    return parse_binlog_info(values["Binlog_snapshot_file"] + "\t" + values["Binlog_snapshot_position"]);
}

bool event_is_harmless(Row& event) {
    constexpr std::array framing{"Format_desc", "Start_encryption", "Gtid_list", "Binlog_checkpoint", "Gtid", "Rotate", "Stop"};
    std::string const& type = event["Event_type"];
    return type.starts_with("Query") ? changes_no_data(event["Info"]) : std::ranges::count(framing, type) != 0;
}

Result<bool> file_is_harmless(BinlogPlace place, std::uint32_t server_id, Session& server, Instant deadline) {
    for (;;) {
        auto events = server.query(
            fmt::format("SHOW BINLOG EVENTS IN {} FROM {} LIMIT {}", literal(place.file), place.offset, events_per_query),
            deadline);
        if (!events) return events.failure();
        for (Row& event : *events)
            if (number_in(event, "Server_id") == server_id && !event_is_harmless(event)) return false;
        if (events->size() < events_per_query) return true;
        place.offset = number_in(events->back(), "Pos");
    }
}

}  // namespace

LocalEvents::LocalEvents(Settings const& settings) : directory_(settings.data, settings.user) {
    if (auto const stored = parse_gtids(directory_.read_note(excused_note))) excused_ = *stored;
}

Result<ServerStatus> LocalEvents::status(Control& control, Instant deadline) {
    auto status = control.status(deadline);
    if (!status || !status->read_only) return status;
    if (std::exchange(server_id_, status->server_id) != status->server_id) {
        was_written_ = false;
        checkpoint_ = next_checkpoint_ = std::nullopt;
        logged_at_checkpoint_.clear();
    }
    if (!was_written_) excuse_new_events(*status, control.session(), deadline);
    if (!was_written_) advance_checkpoint(*status, control.session(), deadline);
    if (!control.session().is_open()) return Error{"the server did not respond in time"};
    auto const is_excused = [this](Gtid const& gtid) { return includes(excused_, {gtid}); };
    std::erase_if(status->state, is_excused);
    if (std::erase_if(status->logged, is_excused) != 0) status->logged = later_of(status->logged, status->state);
    return status;
}

// Events that cannot be read are taken for a write.
void LocalEvents::excuse_new_events(ServerStatus const& status, Session& server, Instant deadline) {
    GtidList own = status.state;
    std::erase_if(own, [this](Gtid const& gtid) { return gtid.server != server_id_; });
    if (includes(excused_, own)) return;
    auto const harmless = log_is_harmless(server_id_, server, deadline);
    was_written_ = !harmless || !*harmless;
    if (was_written_) return;
    // An entry matters no more when replication has passed it.
    std::erase_if(excused_, [&](Gtid const& gtid) {
        return gtid.server == server_id_ || std::ranges::any_of(status.applied, [&](Gtid const& applied) {
                   return applied.domain == gtid.domain && applied.sequence > gtid.sequence;
               });
    });
    excused_.insert(excused_.end(), own.begin(), own.end());
    (void)directory_.write_note(excused_note, format_gtids(excused_));
}

// A place becomes the checkpoint only when a later status has shown nothing unexcused.
void LocalEvents::advance_checkpoint(ServerStatus const& status, Session& server, Instant deadline) {
    if (next_checkpoint_) checkpoint_ = std::exchange(next_checkpoint_, std::nullopt);
    if (boot_now() < checkpoint_due_ || status.logged == logged_at_checkpoint_) return;
    checkpoint_due_ = boot_now() + checkpoint_interval;
    logged_at_checkpoint_ = status.logged;
    if (auto const end = end_of_log(server, deadline)) next_checkpoint_ = *end;
}

// Without a checkpoint, the search begins with the newest file. Each start of the server begins a file.
Result<bool> LocalEvents::log_is_harmless(std::uint32_t server_id, Session& server, Instant deadline) const {
    auto files = server.query("SHOW BINARY LOGS", deadline);
    if (!files) return files.failure();
    if (files->empty()) return false;
    BinlogPlace const from = checkpoint_.value_or(BinlogPlace{files->back()["Log_name"], first_event_offset});
    for (Row& file : *files) {
        std::string const& name = file["Log_name"];
        if (!name.starts_with(binary_log_name) || name < from.file) continue;
        auto harmless = file_is_harmless({name, name == from.file ? from.offset : first_event_offset}, server_id, server, deadline);
        if (!harmless || !*harmless) return harmless;
    }
    return true;
}

}  // namespace clusterd::mariadb
