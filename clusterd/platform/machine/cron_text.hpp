// Reads cron's files, and adds the guard that lets their jobs run only on the owner of a group (packaging/cron-shell). Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace clusterd::machine {

enum class CronFormat : std::uint8_t { system_table, user_table, script };

CronFormat cron_format_of(std::string const& path);

struct CronJob {
    std::string user;  // Only a system table names it.
    std::string command;
    bool is_at_boot = false;
};

// A script is one job.
std::vector<CronJob> cron_jobs_in(std::string_view text, CronFormat format);

// It replaces an earlier guard. There is no result for a script that is not a shell's.
std::optional<std::string> with_cron_guard(std::string_view text, CronFormat format, std::string const& group);
std::string without_cron_guard(std::string_view text, CronFormat format);

// The group that the file's guard names, or an empty text.
std::string group_of_cron_guard(std::string_view text, CronFormat format);

// True if a job of the file would run on any node.
bool has_unguarded_cron_job(std::string_view text, CronFormat format);

// Whether a copied file must not change like this. `path` may be any file's.
bool loses_cron_guard(std::string const& path, std::string_view before, std::string_view after);

}  // namespace clusterd::machine
