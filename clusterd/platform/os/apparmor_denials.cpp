// See apparmor_denials.hpp.
#include "clusterd/platform/os/apparmor_denials.hpp"

#include "clusterd/platform/os/systemd_library.hpp"

#include <unistd.h>
#include <memory>

namespace clusterd::os {

std::string remark_on_denial_since(std::chrono::system_clock::time_point since) {
    constexpr int most_records = 200;
    if (::access("/sys/kernel/security/apparmor", F_OK) != 0) return {};
    sd_journal* opened = nullptr;
    if (sd_journal_open(&opened, SD_JOURNAL_LOCAL_ONLY | SD_JOURNAL_SYSTEM) < 0) return {};
    std::unique_ptr<sd_journal, void (*)(sd_journal*)> const journal(opened, [](sd_journal* each) { sd_journal_close(each); });
    for (std::string_view const match : {"_TRANSPORT=kernel", "_TRANSPORT=audit"})
        if (sd_journal_add_match(opened, match.data(), match.size()) < 0) return {};
    if (sd_journal_seek_tail(opened) < 0) return {};
    auto const since_us = std::chrono::duration_cast<std::chrono::microseconds>(since.time_since_epoch()).count();
    for (int count = 0; count < most_records && sd_journal_previous(opened) > 0; ++count) {
        std::uint64_t logged_us = 0;
        void const* data = nullptr;
        std::size_t size = 0;
        if (sd_journal_get_realtime_usec(opened, &logged_us) < 0 || static_cast<std::int64_t>(logged_us) < since_us) break;
        if (sd_journal_get_data(opened, "MESSAGE", &data, &size) < 0) continue;
        if (std::string remark = remark_on_denial({static_cast<char const*>(data), size}); !remark.empty()) return remark;
    }
    return {};
}

}  // namespace clusterd::os
