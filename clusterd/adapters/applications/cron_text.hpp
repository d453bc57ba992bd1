// Reads cron's files, and makes their jobs run only where a unit is active. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace clusterd::applications {

enum class CronFormat : std::uint8_t { system_table, user_table, script };

CronFormat cron_format_of(std::string const& path);

struct CronJob {
    std::string user;  // Only a system table names it.
    std::string command;
};

// A script is one job.
std::vector<CronJob> cron_jobs_in(std::string_view text, CronFormat format);

// A job that already has a guard keeps it. There is no result for a script that is not a shell's.
std::optional<std::string> with_cron_guard(std::string_view text, CronFormat format, std::string const& unit);

// The opposite. The guards that name other units stay.
std::string without_cron_guard(std::string text, std::string const& unit);

}  // namespace clusterd::applications
