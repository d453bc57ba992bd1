#include "clusterd/adapters/applications/cron_text.hpp"

#include "clusterd/core/model/text.hpp"

#include <algorithm>

namespace clusterd::applications {
namespace {

// systemd answers this also without the cluster, so the jobs go on after a hand-back.
constexpr std::string_view cron_guard_start = "/bin/systemctl -q is-active ";

// The command is a part of the line. It is empty for a comment or a variable.
std::string_view cron_command_of(std::string_view line, CronFormat format, std::string_view& user) {
    auto const skip_blanks = [&line] { line.remove_prefix(std::min(line.find_first_not_of(" \t"), line.size())); };
    skip_blanks();
    if (line.find_first_of("0123456789*@") != 0) return {};
    int const times = line.starts_with('@') ? 1 : 5;
    for (int field = 0; field < times + (format == CronFormat::system_table ? 1 : 0); ++field) {
        std::string_view const word = line.substr(0, line.find_first_of(" \t"));
        if (field == times) user = word;
        line.remove_prefix(word.size());
        skip_blanks();
    }
    return line;
}

std::optional<std::string> guarded_script(std::string_view text, std::string const& guard) {
    if (text.find(cron_guard_start) != std::string_view::npos) return std::string(text);
    std::string const first(pop_line(text));
    auto const names = [&first](char const* shell) { return (first + " ").find(shell) != std::string::npos; };
    if (!first.starts_with("#!") || !(names("/sh ") || names("/dash ") || names("/bash ") || names(" bash "))) return std::nullopt;
    return first + "\n" + guard + "\n" + std::string(text);
}

}  // namespace

CronFormat cron_format_of(std::string const& path) {
    if (path.starts_with("/var/spool/cron/")) return CronFormat::user_table;
    return path == "/etc/crontab" || path.starts_with("/etc/cron.d/") ? CronFormat::system_table : CronFormat::script;
}

std::vector<CronJob> cron_jobs_in(std::string_view text, CronFormat format) {
    if (format == CronFormat::script) return {{"", std::string(text)}};
    std::vector<CronJob> jobs;
    for (std::string_view const line : split_lines(text)) {
        std::string_view user;
        if (std::string_view const command = cron_command_of(line, format, user); !command.empty())
            jobs.push_back({std::string(user), std::string(command)});
    }
    return jobs;
}

std::optional<std::string> with_cron_guard(std::string_view text, CronFormat format, std::string const& unit) {
    std::string const guard = std::string(cron_guard_start) + "'" + unit + "' || exit 0";
    if (format == CronFormat::script) return guarded_script(text, guard);
    std::string result;
    for (std::string_view const line : split_lines(text)) {
        std::string_view user;
        std::string_view const command = cron_command_of(line, format, user);
        result += line.substr(0, line.size() - command.size());
        if (!command.empty() && !command.starts_with(cron_guard_start)) result += guard + "; ";
        result += std::string(command) + "\n";
    }
    return result;
}

std::string without_cron_guard(std::string text, std::string const& unit) {
    for (char const* const end : {"; ", "\n"}) {
        std::string const guard = std::string(cron_guard_start) + "'" + unit + "' || exit 0" + end;
        for (std::size_t found = text.find(guard); found != std::string::npos; found = text.find(guard, found))
            text.erase(found, guard.size());
    }
    return text;
}

}  // namespace clusterd::applications
