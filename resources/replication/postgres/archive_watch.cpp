#include "resources/replication/postgres/archive_watch.hpp"

#include "clusterd/platform/os/clock.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace clusterd::postgres {
namespace {

// The statistics count no failure for a command that is missing, empty or hanging.
constexpr Duration patience_with_failing_archiver = std::chrono::seconds(10);
constexpr Duration patience_with_silent_archiver = std::chrono::minutes(2);

constexpr char const* archiver_progress_query = R"(
    SELECT archived_count, last_failed_time > coalesce(last_archived_time, '-infinity') FROM pg_stat_archiver
    WHERE NOT pg_is_in_recovery() AND current_setting('archive_mode') <> 'off')";

bool has_segment_to_archive(DataDirectory const& data) {
    return std::ranges::any_of(data.list("pg_wal/archive_status"),
                               [](std::string const& name) { return name.ends_with(".ready"); });
}

std::string doubts_about_archive(DataDirectory const& work) {
    for (std::string const& name : work.list()) {
        std::string const segment = printable_line(name.substr(name.find('-') + 1));
        if (name.starts_with(archive_gap_prefix))
            return fmt::format(
                "The WAL archive may have a gap from the segment {} on, which the old primary had not archived. Take a full "
                "backup, and then delete {}/{}. ",
                segment, work.path(), printable_line(name));
        if (name.starts_with(refused_segment_prefix))
            return fmt::format(
                "archive_command refuses {} but accepts other files, probably because the old primary has archived it. Compare the "
                "archived file with {}/{}, and then delete that copy. ",
                segment, work.path(), printable_line(name));
    }
    return {};
}

}  // namespace

std::string ArchiveWatch::check(Installation const& installation, LocalServer& server, Instant deadline) {
    std::string warning = doubts_about_archive(installation.work);
    Instant const earlier = std::exchange(stalled_since_, forever);
    if (!has_segment_to_archive(installation.data)) return warning;
    auto const row = server.query(archiver_progress_query, deadline);
    if (!row || !row->exists || std::exchange(archived_count_, row->text(0)) != row->text(0)) return warning;
    stalled_since_ = std::min(earlier, boot_now());
    if (boot_now() - stalled_since_ >= (row->is_true(1) ? patience_with_failing_archiver : patience_with_silent_archiver))
        warning += fmt::format(
            "WAL is not being archived, so backups are incomplete and pg_wal grows. Check archive_command, and see {}. ",
            installation.log_file());
    return warning;
}

}  // namespace clusterd::postgres
