#include "clusterd/platform/os/unit_journal.hpp"

#include "clusterd/platform/os/systemd_library.hpp"

#include <memory>
#include <string_view>

namespace clusterd::os {
namespace {

constexpr int most_journal_messages = 3;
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

}  // namespace

std::string last_messages_of_unit(std::string const& unit, std::chrono::system_clock::time_point since) {
    sd_journal* opened = nullptr;
    if (sd_journal_open(&opened, SD_JOURNAL_LOCAL_ONLY | SD_JOURNAL_SYSTEM) < 0) return {};
    std::unique_ptr<sd_journal, void (*)(sd_journal*)> const journal(opened, [](sd_journal* each) { sd_journal_close(each); });
    std::string const match = "_SYSTEMD_UNIT=" + unit;
    if (sd_journal_add_match(opened, match.data(), match.size()) < 0 || sd_journal_seek_tail(opened) < 0) return {};
    auto const since_us = std::chrono::duration_cast<std::chrono::microseconds>(since.time_since_epoch()).count();
    std::string text;
    for (int count = 0; count < most_journal_messages && sd_journal_previous(opened) > 0; ++count) {
        std::uint64_t logged_us = 0;
        if (sd_journal_get_realtime_usec(opened, &logged_us) < 0 || static_cast<std::int64_t>(logged_us) < since_us) break;
        text.insert(0, current_journal_message(opened) + (text.empty() ? "" : " | "));
    }
    return text;
}

}  // namespace clusterd::os
