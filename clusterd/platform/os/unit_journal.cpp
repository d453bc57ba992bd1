#include "clusterd/platform/os/unit_journal.hpp"

#include "clusterd/platform/os/log_lines.hpp"
#include "clusterd/platform/os/service_logs.hpp"
#include "clusterd/platform/os/systemd_library.hpp"

#include <sys/stat.h>
#include <memory>
#include <string_view>

namespace clusterd::os {
namespace {

constexpr int most_journal_messages = 3, most_searched_messages = 20;
constexpr std::size_t longest_journal_message = 198;

std::string current_journal_message(sd_journal* journal) {
    constexpr std::string_view prefix = "MESSAGE=";
    void const* data = nullptr;
    std::size_t size = 0;
    if (sd_journal_get_data(journal, "MESSAGE", &data, &size) < 0 || size < prefix.size()) return {};
    std::string message(std::string_view(static_cast<char const*>(data), size).substr(prefix.size(), longest_journal_message));
    for (char& letter : message)
        if (letter < ' ' || letter > '~') letter = ' ';
    return message;
}

// Nothing says where the lines of this start begin.
std::string error_in_log_files(std::string const& unit, std::chrono::system_clock::time_point since) {
    constexpr std::int64_t tail_size = 1024;
    LogSizes const now = log_files_of(unit);
    LogSizes before = now;
    for (auto& [path, size] : before)
        if (struct stat status{};
            ::stat(path.c_str(), &status) == 0 && status.st_mtime >= std::chrono::system_clock::to_time_t(since))
            size = std::max<std::int64_t>(size - tail_size, 0);
    std::string const added = text_added_to_logs(before, now);
    auto const lines = split_lines(added);
    std::string last;
    for (std::size_t back = std::min<std::size_t>(lines.size(), most_journal_messages); back > 0; --back)
        last.append(lines[lines.size() - back]).append("\n");
    return most_telling_line(last);
}

std::string last_messages_in_journal(std::string const& unit, std::chrono::system_clock::time_point since) {
    sd_journal* opened = nullptr;
    if (sd_journal_open(&opened, SD_JOURNAL_LOCAL_ONLY | SD_JOURNAL_SYSTEM) < 0) return {};
    std::unique_ptr<sd_journal, void (*)(sd_journal*)> const journal(opened, [](sd_journal* each) { sd_journal_close(each); });
    std::string const match = "_SYSTEMD_UNIT=" + unit;
    if (sd_journal_add_match(opened, match.data(), match.size()) < 0 || sd_journal_seek_tail(opened) < 0) return {};
    auto const since_us = std::chrono::duration_cast<std::chrono::microseconds>(since.time_since_epoch()).count();
    std::string text;
    LogKind best = LogKind::error;
    for (int count = 0; count < most_searched_messages && sd_journal_previous(opened) > 0; ++count) {
        std::uint64_t logged_us = 0;
        if (sd_journal_get_realtime_usec(opened, &logged_us) < 0 || static_cast<std::int64_t>(logged_us) < since_us) break;
        // A server and its start script often log their giving up after the cause.
        std::string const message = current_journal_message(opened);
        LogKind const kind = read_log_line(message).kind;
        if (count < most_journal_messages || kind > best) text.insert(0, message + (text.empty() ? "" : " | "));
        best = std::max(best, kind);
    }
    return text;
}

}  // namespace

bool last_run_has_failed(std::string const& unit) {
    constexpr std::string_view success = "MESSAGE_ID=7ad2d189f7e94e70a38c781354912448",
                               failure = "MESSAGE_ID=d9b373ed55a64feb8242e02dbe79a49c";
    sd_journal* opened = nullptr;
    if (sd_journal_open(&opened, SD_JOURNAL_LOCAL_ONLY | SD_JOURNAL_SYSTEM) < 0) return false;
    std::unique_ptr<sd_journal, void (*)(sd_journal*)> const journal(opened, [](sd_journal* each) { sd_journal_close(each); });
    std::string const of_unit = "UNIT=" + unit;
    for (std::string_view const match : {std::string_view("_PID=1"), std::string_view(of_unit), success, failure})
        if (sd_journal_add_match(opened, match.data(), match.size()) < 0) return false;
    std::uint64_t logged_us = 0;
    if (sd_journal_seek_tail(opened) < 0 || sd_journal_previous(opened) <= 0 ||
        sd_journal_get_realtime_usec(opened, &logged_us) < 0)
        return false;
    void const* data = nullptr;
    std::size_t size = 0;
    return std::chrono::system_clock::now().time_since_epoch() - std::chrono::microseconds(logged_us) < std::chrono::minutes(1) &&
           sd_journal_get_data(opened, "UNIT_RESULT", &data, &size) >= 0;
}

std::string last_messages_of_unit(std::string const& unit, std::chrono::system_clock::time_point since) {
    std::string const journal = last_messages_in_journal(unit, since);
    std::string const logged = most_telling_line(journal).empty() ? error_in_log_files(unit, since) : "";
    return journal + (journal.empty() || logged.empty() ? "" : " | ") + logged;
}

}  // namespace clusterd::os
