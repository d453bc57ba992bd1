#include "resources/replication/postgres/survey.hpp"

#include "clusterd/platform/os/clock.hpp"

#include <fmt/format.h>

namespace clusterd::postgres {
namespace {

constexpr Duration survey_timeout = std::chrono::seconds(3);
constexpr Duration survey_interval = std::chrono::milliseconds(500);

constexpr std::string_view survey_query = R"(
    SELECT (SELECT system_identifier FROM pg_control_system()), timeline, pg_current_wal_flush_lsn(),
           encode(pg_read_binary_file('{0}', 0, {1}, true), 'escape'),
           encode(pg_read_binary_file('pg_wal/' || timeline || '.history', 0, {1}, true), 'escape'),
           (SELECT min(substr(f, 9) COLLATE "C") FROM pg_ls_dir('pg_wal', false, false) f WHERE f ~ '^[0-9A-F]{{24}}$'),
           pg_size_bytes(current_setting('wal_segment_size')),
           (SELECT timeline_id FROM pg_control_checkpoint()),
           (SELECT pg_size_pretty(backup_streamed) || ' of ' || pg_size_pretty(backup_total) FROM pg_stat_progress_basebackup
            WHERE backup_total IS NOT NULL LIMIT 1),
           (SELECT concat_ws(chr(10), string_agg(oid || ':' || pg_tablespace_location(oid), chr(10)),
                             'wal:' || current_setting('clusterd.wal_directory', true),
                             'version:' || current_setting('server_version_num')::int / 10000) FROM pg_tablespace)
    FROM left(pg_walfile_name(pg_current_wal_flush_lsn()), 8) timeline)";

Result<Done> log_in_on_peer(PostgresSession& peer, Installation const& installation, bool replication, Instant deadline) {
    auto const password = installation.password();
    if (!password) return password.failure();
    auto const opened = open_session(peer,
                                     {{"hostaddr", installation.pair.peer_address},
                                      {"port", std::to_string(installation.port)},
                                      {"user", replication_role},
                                      {"password", *password},
                                      {"replication", replication ? "database" : "false"},
                                      {"application_name", "clusterd-peer"}},
                                     nullptr, deadline);
    if (opened) return Done{};
    std::string advice = "Check the firewall, and that " + installation.password_file + " is the same on both nodes";
    for (char const* phrase : {"max_wal_senders", "connection slots", "too many c"})
        if (opened.error().find(phrase) != std::string::npos) advice = "End some connections there, or raise that limit";
    return Error{fmt::format("cannot log in to the server on {} ({}, port {}): {}. {}", installation.pair.peer,
                             installation.pair.peer_address, installation.port, opened.error(), advice)};
}

}  // namespace

Result<Done> check_peer_admits_clients(Installation const& installation, Instant deadline) {
    PostgresSession peer;
    return log_in_on_peer(peer, installation, false, deadline);
}

// A replication connection also runs SQL, and does not count towards max_connections.
Result<PostgresRow> run_on_peer(Installation const& installation, std::string const& statement, Instant deadline) {
    PostgresSession peer;
    auto opened = log_in_on_peer(peer, installation, false, deadline);
    if (!opened && ms_left(deadline) > 0) opened = log_in_on_peer(peer, installation, true, deadline);
    if (!opened) return opened.failure();
    auto row = peer.query(statement, deadline);
    if (!row) return Error{fmt::format("cannot query the server on {}: {}", installation.pair.peer, row.error())};
    return row;
}

Result<Survey> survey_peer(Installation const& installation, Instant deadline) {
    auto const row = run_on_peer(installation, fmt::format(survey_query, promotions_file, largest_text), deadline);
    if (!row) return row.failure();
    Survey survey;
    survey.log.end = {row->text(0), static_cast<Timeline>(number_in(row->text(1), 16)), lsn_in(row->text(2)),
                      parse_promotions(row->text(3))};
    survey.log.switch_points = parse_switch_points(row->text(4));
    survey.segment_size = number_in(row->text(6));
    survey.log.oldest = segment_start("00000000" + row->text(5), survey.segment_size).value_or(0);
    survey.layout = parse_control_data(row->text(9));
    survey.checkpoint_timeline = static_cast<Timeline>(number_in(row->text(7)));
    survey.backup_progress = failure_in(row->text(8));
    if (!survey.log.end.promotions.contains(survey.log.end.timeline))
        return Error{"the server on " + installation.pair.peer + " was not promoted by clusterd"};
    return survey;
}

std::optional<Result<Survey>> Surveyor::poll(Installation const& installation) {
    if (pending_.valid()) {
        if (pending_.wait_for(Duration::zero()) != std::future_status::ready) return std::nullopt;
        Result<Survey> result = pending_.get();
        if (wanted_) {
            next_ = boot_now() + survey_interval;
            return result;
        }
    }
    if (boot_now() < next_) return std::nullopt;
    wanted_ = true;
    pending_ = std::async(std::launch::async, [installation] { return survey_peer(installation, boot_now() + survey_timeout); });
    return std::nullopt;
}

void Surveyor::forget() {
    wanted_ = false;
    next_ = long_ago;
}

}  // namespace clusterd::postgres
