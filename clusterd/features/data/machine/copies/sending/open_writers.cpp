#include "clusterd/features/data/machine/copies/sending/open_writers.hpp"

#include "clusterd/core/model/text.hpp"
#include "clusterd/platform/os/files.hpp"

#include <fmt/format.h>

#include <dirent.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <array>
#include <charconv>
#include <optional>

namespace clusterd::copying {
namespace {

// It asks no file server, because a dead one would never answer.
std::optional<std::pair<dev_t, ino_t>> file_behind(std::string const& link) {
    struct statx status{};
    if (::statx(AT_FDCWD, link.c_str(), AT_STATX_DONT_SYNC, STATX_INO, &status) != 0) return std::nullopt;
    return std::pair(makedev(status.stx_dev_major, status.stx_dev_minor), status.stx_ino);
}

std::uint64_t number_at(std::string_view text, int base) {
    std::uint64_t number = 0;
    std::from_chars(text.data(), text.data() + text.size(), number, base);
    return number;
}

// A line has the form "START-END rw-s OFFSET DEVICE INODE PATH". On btrfs and overlayfs, its device is not that of stat.
std::set<ino_t> mapped_by(pid_t process, std::set<dev_t> const& devices, std::function<bool(ino_t)> const& is_copied) {
    std::set<ino_t> inodes;
    auto const maps = os::read_file(fmt::format("/proc/{}/maps", process), 64U << 20U);
    for (std::string_view rest = maps ? std::string_view(*maps) : ""; !rest.empty();) {
        std::string_view line = pop_line(rest);
        std::array<std::string_view, 5> words;
        for (std::string_view& word : words) {
            word = line.substr(0, line.find(' '));
            line.remove_prefix(std::min(line.size(), word.size() + 1));
        }
        ino_t const inode = number_at(words[4], 10);
        if (words[1].size() != 4 || words[1][1] != 'w' || words[1][3] != 's' || !is_copied(inode)) continue;
        auto const file = file_behind(fmt::format("/proc/{}/map_files/{:x}-{:x}", process, number_at(words[0], 16),
                                                  number_at(words[0].substr(words[0].find('-') + 1), 16)));
        if (!file || devices.contains(file->first)) inodes.insert(inode);
    }
    return inodes;
}

std::set<ino_t> opened_by(pid_t process, std::set<dev_t> const& devices, std::function<bool(ino_t)> const& is_copied) {
    std::set<ino_t> inodes;
    for (pid_t const descriptor : numbered_entries(fmt::format("/proc/{}/fd", process).c_str())) {
        std::string const link = fmt::format("/proc/{}/fd/{}", process, descriptor);
        auto const file = file_behind(link);
        struct stat access{};
        if (file && devices.contains(file->first) && ::lstat(link.c_str(), &access) == 0 && (access.st_mode & S_IWUSR) != 0 &&
            is_copied(file->second))
            inodes.insert(file->second);
    }
    return inodes;
}

}  // namespace

OpenWriters find_open_writers(std::set<pid_t> const& processes, std::set<dev_t> const& devices,
                              std::function<bool(ino_t)> const& is_copied) {
    OpenWriters writers;
    for (pid_t const process : processes) {
        if (process == ::getpid()) continue;
        std::set<ino_t> mapped = mapped_by(process, devices, is_copied), open = opened_by(process, devices, is_copied);
        if (!mapped.empty() || !open.empty()) writers.processes.insert(process);
        writers.mapped.merge(mapped);
        writers.open.merge(open);
    }
    return writers;
}

std::set<pid_t> numbered_entries(char const* directory) {
    std::set<pid_t> numbers;
    DIR* const listing = ::opendir(directory);
    if (listing == nullptr) return numbers;
    while (dirent const* const entry = ::readdir(listing))
        if (entry->d_name[0] >= '0' && entry->d_name[0] <= '9') numbers.insert(static_cast<pid_t>(number_at(entry->d_name, 10)));
    ::closedir(listing);
    return numbers;
}

}  // namespace clusterd::copying
