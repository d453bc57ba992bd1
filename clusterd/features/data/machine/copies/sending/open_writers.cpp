#include "clusterd/features/data/machine/copies/sending/open_writers.hpp"

#include "clusterd/core/model/text.hpp"
#include "clusterd/platform/os/clock.hpp"
#include "clusterd/platform/os/files.hpp"
#include "clusterd/platform/os/unique_fd.hpp"

#include <fmt/format.h>

#include <dirent.h>
#include <fcntl.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <algorithm>
#include <array>
#include <cerrno>
#include <charconv>
#include <mutex>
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

// One that is shared and writable. On btrfs and overlayfs, the device that the kernel reports for it is not that of stat.
struct WritableMapping {
    std::uint64_t start = 0, end = 0, inode = 0;
};

// This is PROCMAP_QUERY of Linux 6.11, which skips the other mappings. To print them takes most of the time of a search.
std::optional<std::vector<WritableMapping>> queried_mappings(std::string const& maps) {
    constexpr std::uint64_t writable = 0x2, shared = 0x8, or_next = 0x10, of_file = 0x20;
    struct Query {
        std::uint64_t size, flags, address, start, end, permissions, page_size, offset, inode;
        std::array<std::uint64_t, 4> unused;
    };
    UniqueFd const file(::open(maps.c_str(), O_RDONLY | O_CLOEXEC));
    std::vector<WritableMapping> mappings;
    for (;;) {
        Query query{sizeof(Query), writable | shared | or_next | of_file, mappings.empty() ? 0 : mappings.back().end};
        if (::ioctl(file.get(), _IOWR('f', 17, Query), &query) != 0) break;
        mappings.push_back({query.start, query.end, query.inode});
    }
    if (errno != ENOENT) return std::nullopt;
    return mappings;
}

// A line has the form "START-END rw-s OFFSET DEVICE INODE PATH".
std::vector<WritableMapping> writable_mappings_of(pid_t process) {
    std::string const path = fmt::format("/proc/{}/maps", process);
    if (auto queried = queried_mappings(path)) return std::move(*queried);
    std::vector<WritableMapping> mappings;
    auto const maps = os::read_file(path, 64U << 20U);
    for (std::string_view rest = maps ? std::string_view(*maps) : ""; !rest.empty();) {
        std::string_view line = pop_line(rest);
        std::array<std::string_view, 5> words;
        for (std::string_view& word : words) {
            word = line.substr(0, line.find(' '));
            line.remove_prefix(std::min(line.size(), word.size() + 1));
        }
        if (words[1].size() != 4 || words[1][1] != 'w' || words[1][3] != 's') continue;
        mappings.push_back(
            {number_at(words[0], 16), number_at(words[0].substr(words[0].find('-') + 1), 16), number_at(words[4], 10)});
    }
    return mappings;
}

std::set<ino_t> mapped_by(pid_t process, std::set<dev_t> const& devices, std::function<bool(ino_t)> const& is_copied) {
    std::set<ino_t> inodes;
    for (WritableMapping const& mapping : writable_mappings_of(process)) {
        if (!is_copied(mapping.inode)) continue;
        auto const file = file_behind(fmt::format("/proc/{}/map_files/{:x}-{:x}", process, mapping.start, mapping.end));
        if (!file || devices.contains(file->first)) inodes.insert(mapping.inode);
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

// The lock is not held during a search, so that a process that hangs cannot stop a group that would not have met it.
MachineWriters writers_of_machine(std::set<dev_t> const& devices, Instant not_before) {
    static std::mutex mutex;
    static MachineWriters latest;
    std::unique_lock lock(mutex);
    if (latest.searched >= not_before && std::ranges::includes(latest.devices, devices)) return latest;
    MachineWriters found{boot_now(), latest.devices};
    lock.unlock();
    found.devices.insert(devices.begin(), devices.end());
    for (pid_t const process : numbered_entries("/proc")) {
        OpenWriters writers = find_open_writers({process}, found.devices, [](ino_t /*inode*/) { return true; });
        writers.open.merge(writers.mapped);
        for (ino_t const inode : writers.open) found.files.emplace_back(process, inode);
    }
    lock.lock();
    return latest = std::move(found);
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
