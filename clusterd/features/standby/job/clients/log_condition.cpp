// Finds the errors that a service has logged since the previous round. See service_condition.hpp.
#include "clusterd/features/standby/job/clients/service_condition.hpp"
#include "clusterd/features/standby/job/trial/steps.hpp"
#include "clusterd/platform/os/log_lines.hpp"
#include "clusterd/platform/os/service_logs.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

namespace clusterd::clients {
namespace {

constexpr std::size_t most_complaints = 16;

std::string newly_logged_text(Service& service) {
    Condition& condition = service.condition;
    os::LogSizes before;
    for (LogPlace const& log : std::exchange(condition.logs, {})) before[log.path] = log.size;
    os::LogSizes const now = os::log_files_of(service.unit.empty() ? service.program : service.unit, service.reading.logs);
    for (auto const& [path, size] : now) condition.logs.push_back({path, size});
    auto const wall = std::chrono::duration_cast<std::chrono::microseconds>(std::chrono::system_clock::now().time_since_epoch());
    condition.journal_us = std::min<std::int64_t>(condition.journal_us, wall.count());  // The clock may have been set back.
    return os::text_added_to_logs(before, now) +
           (service.unit.empty() ? "" : os::text_added_to_journal(service.unit, condition.journal_us));
}

// A map's file may have an extension that the configuration leaves out. Libraries miss optional files all the time.
bool is_services_own(Service const& service, os::LogLine const& line, std::string const& path) {
    auto const& named = service.reading.named;
    if (std::ranges::count(named, path) > 0 || std::ranges::count(named, path.substr(0, path.rfind('.'))) > 0) return true;
    if (line.is_for_client) return false;
    if (line.kind == os::LogKind::denied_file) return !trial::is_within_any(path, {"/proc", "/sys", "/dev"});
    return path.starts_with("/etc/") && trial::is_within_any(path, service.reading.files);
}

// It is empty if the line is no complaint. A directory stands for its files, whose names may differ in each line.
std::string subject_of(Service const& service, os::LogLine const& line) {
    if (line.kind < os::LogKind::missing_file || line.kind == os::LogKind::exhaustion) return std::string(line.cause);
    for (std::string const& path : os::absolute_paths_in(line.text))
        if (is_services_own(service, line, path)) return path.substr(0, path.rfind('/') + 1);
    return {};
}

}  // namespace

void examine_logs(Service& service) {
    std::string const text = newly_logged_text(service);
    Condition& condition = service.condition;
    condition.error = os::most_telling_line(text);
    condition.complaints.clear();
    for (std::string_view const each : split_lines(text)) {
        os::LogLine const line = os::read_log_line(each);
        std::string const subject = subject_of(service, line);
        auto const known = std::ranges::find(condition.complaints, subject, &Complaint::subject);
        if (known != condition.complaints.end())
            ++known->lines;
        else if (!subject.empty() && condition.complaints.size() < most_complaints)
            condition.complaints.push_back({subject, line.text, 1});
    }
}

}  // namespace clusterd::clients
