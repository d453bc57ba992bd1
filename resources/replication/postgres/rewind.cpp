// The part of Rebuild that rewinds the data in place.
#include "resources/replication/postgres/provenance.hpp"
#include "resources/replication/postgres/rebuild.hpp"

#include <algorithm>
#include <array>
#include <thread>

namespace clusterd::postgres {
namespace {

constexpr Duration patience_with_full_primary = std::chrono::seconds(10);
constexpr Duration rewind_retry_pause = std::chrono::milliseconds(200);

// pg_rewind has only one exit status. It reports these errors before its first write.
bool failed_before_writing(std::string const& error) {
    constexpr std::array phrases{"could not find previous WAL record", "could not fetch file list",
                                 "could not open directory",           "full_page_writes",
                                 "connection slots are reserved",      "too many clients"};
    return std::ranges::any_of(phrases, [&](char const* phrase) { return error.find(phrase) != std::string::npos; });
}

}  // namespace

// Before the first checkpoint of the new timeline, pg_rewind reports that there is nothing to do.
Result<Done> Rebuild::await_source(Survey const& survey) {
    announce("waiting for a checkpoint on " + installation_.pair.peer);
    for (Timeline seen = survey.checkpoint_timeline; seen != survey.log.end.timeline;) {
        if (cancelled_) return Error{"the rewind was cancelled"};
        if (!run_on_peer(installation_, "CHECKPOINT", boot_now() + peer_statement_timeout))
            std::this_thread::sleep_for(rewind_retry_pause);
        auto const again = survey_peer(installation_, boot_now() + peer_statement_timeout);
        if (!again) return again.failure();
        if (again->log.end.history() != survey.log.end.history()) return Error{"the primary was restarted"};
        seen = again->checkpoint_timeline;
    }
    announce("waiting for a free connection on " + installation_.pair.peer);
    for (Instant const end = boot_now() + patience_with_full_primary;;) {
        auto admitted = check_peer_admits_clients(installation_, boot_now() + peer_statement_timeout);
        if (cancelled_) return Error{"the rewind was cancelled"};
        if (admitted || boot_now() >= end) return admitted;
        std::this_thread::sleep_for(rewind_retry_pause);
    }
}

Result<Done> Rebuild::rewind(Survey const& survey) {
    DataDirectory const& data = installation_.data;
    Result<Done> done = check_no_other_files(installation_);
    if (done) done = await_source(survey);
    if (done) done = Provenance(installation_).check_replaceable();
    if (done) done = data.set_condition(DataDirectory::Condition::unusable, data.version());
    if (!done) return done;
    (void)remove_configuration(data);  // pg_rewind fails on a link, and on a file that it may not write.
    done = step("rewinding to the log of " + installation_.pair.peer,
                {installation_.program("pg_rewind"), "--target-pgdata", data.path(), "--no-ensure-shutdown", "--no-sync",
                 "--source-server", installation_.peer_connection(rewind_application)});
    bool const untouched = done ? !data.contains("backup_label") : failed_before_writing(done.error());
    if (untouched && restore_configuration(data) && flush(data))
        (void)data.set_condition(DataDirectory::Condition::complete, data.version());
    if (done && untouched) return Error{"pg_rewind found nothing to rewind"};
    if (done) done = prepare_rewound_log();
    if (done && !data.is_incomplete()) return Error{data.path() + " was changed during the rewind"};
    if (done) done = data.set_condition(DataDirectory::Condition::recovering, data.version());
    if (done) done = catch_up(data, survey);
    return done ? complete_in_place() : done;
}

// The recovery streams the log from the last common checkpoint on. A local segment could have the changes that were rewound.
Result<Done> Rebuild::prepare_rewound_log() {
    DataDirectory const& data = installation_.data;
    auto const survey = survey_peer(installation_, boot_now() + peer_statement_timeout);
    if (!survey) return survey.failure();
    for (std::string const& name : data.list("pg_wal")) {
        auto const start = segment_start(name, survey->segment_size);
        if (!start || *start < survey->log.oldest) continue;
        if (auto const removed = data.remove("pg_wal/" + name); !removed) return removed.failure();
    }
    if (auto const removed = remove_all({data.path() + "/pg_wal/archive_status"}); !removed) return removed.failure();
    std::string const label = data.read("backup_label");
    std::string const start = parse_control_data(label)["START WAL LOCATION"];
    Lsn const first = lsn_in(start.substr(0, start.find(' ')));
    if (first < survey->log.oldest && !has_first_segment(label, data.list("pg_wal")))
        return Error{"the primary no longer has the log of the last common checkpoint"};
    // The checkpoint that the rewind has waited for may have removed the beginning of a timeline.
    for (auto const& [timeline, end] : survey->log.switch_points)
        if (end >= first && end < survey->log.oldest) return Error{"the primary no longer has the log of its promotion"};
    // The copy becomes consistent with a record after the end of the rewind, and an idle primary would not write one.
    auto const written =
        run_on_peer(installation_, "SELECT pg_logical_emit_message(true, 'clusterd', '')", boot_now() + peer_statement_timeout);
    if (!written) return written.failure();
    return Done{};
}

}  // namespace clusterd::postgres
