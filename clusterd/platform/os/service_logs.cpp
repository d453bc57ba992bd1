// See service_logs.hpp.
#include "clusterd/platform/os/service_logs.hpp"

#include "clusterd/platform/os/files.hpp"
#include "clusterd/platform/os/systemd_library.hpp"
#include "clusterd/platform/os/unique_fd.hpp"

#include <fcntl.h>
#include <glob.h>
#include <sys/stat.h>
#include <unistd.h>
#include <algorithm>
#include <memory>

namespace clusterd::os {
namespace {

CLUSTERD_LAZY_FUNCTION(libsystemd_file, sd_journal_open_files);

constexpr std::size_t most_log_files = 32;
constexpr std::int64_t longest_log_addition = 16 << 10;
constexpr int most_added_messages = 200;

}  // namespace

std::string service_stem(std::string const& unit_or_program) {
    std::string const name = unit_or_program.substr(unit_or_program.rfind('/') + 1);
    return name.substr(0, std::min(name.find('@'), name.rfind(".service")));
}

LogSizes log_files_of(std::string const& unit_or_program, std::vector<std::string> patterns) {
    if (std::string const stem = service_stem(unit_or_program); !stem.empty())
        patterns.push_back("/var/log/{" + stem + "/*{log,.err},{,*/}" + stem + ".log,*/log." + stem + "}");
    LogSizes sizes;
    for (std::string const& pattern : patterns)
        for (std::string const& path : glob_paths(pattern, GLOB_BRACE | GLOB_NOESCAPE))
            if (struct stat status{}; path.find("access", path.rfind('/')) == std::string::npos && sizes.size() < most_log_files &&
                                      ::lstat(path.c_str(), &status) == 0 && S_ISREG(status.st_mode))
                sizes[path] = status.st_size;
    return sizes;
}

std::string text_added_to_logs(LogSizes const& before, LogSizes const& now) {
    std::string text;
    for (auto const& [path, size] : now) {
        std::int64_t const known = before.contains(path) && before.at(path) <= size ? before.at(path) : 0;
        if (known == size) continue;
        std::int64_t const start = std::max(known, size - longest_log_addition);
        // The service may have put a link to another user's file in the place of its log.
        UniqueFd const file(::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOFOLLOW));
        if (!file || ::lseek(file.get(), start, SEEK_SET) < 0) continue;
        auto const added = read_up_to(file.get(), static_cast<std::size_t>(size - start));
        if (!added || added->empty()) continue;
        text.append(*added, start == known ? 0 : added->find('\n') + 1).append(added->ends_with('\n') ? "" : "\n");
    }
    return text;
}

// The archived files are left closed, so the cost does not grow with the journal.
std::string text_added_to_journal(std::string const& unit, std::int64_t& after_us) {
    auto files = glob_paths("/{run,var}/log/journal/*/{system,user-*}.journal", GLOB_BRACE | GLOB_NOESCAPE);
    std::erase_if(files, [](std::string const& path) { return path.find('@') != std::string::npos; });
    std::vector<char const*> names(files.size() + 1);
    std::ranges::transform(files, names.begin(), &std::string::c_str);
    sd_journal* opened = nullptr;
    if (files.empty() || sd_journal_open_files(&opened, names.data(), 0) < 0) return {};
    std::unique_ptr<sd_journal, void (*)(sd_journal*)> const journal(opened, [](sd_journal* each) { sd_journal_close(each); });
    std::string const match = "_SYSTEMD_UNIT=" + unit;
    if (sd_journal_add_match(opened, match.data(), match.size()) < 0 || sd_journal_seek_tail(opened) < 0) return {};
    std::string text;
    std::int64_t const known_us = after_us;
    for (int count = 0; count < most_added_messages && sd_journal_previous(opened) > 0; ++count) {
        constexpr std::size_t key_size = sizeof "MESSAGE", longest_message = 600;
        std::uint64_t logged_us = 0;
        void const* data = nullptr;
        std::size_t size = 0;
        if (sd_journal_get_realtime_usec(opened, &logged_us) < 0 || static_cast<std::int64_t>(logged_us) <= known_us) break;
        if (count == 0) after_us = static_cast<std::int64_t>(logged_us);
        if (sd_journal_get_data(opened, "MESSAGE", &data, &size) < 0 || size < key_size) continue;
        text.insert(0, std::string(static_cast<char const*>(data) + key_size, std::min(size - key_size, longest_message)) + "\n");
    }
    return text;
}

}  // namespace clusterd::os
