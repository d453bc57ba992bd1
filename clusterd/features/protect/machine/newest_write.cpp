#include "clusterd/features/protect/machine/newest_write.hpp"

#include "clusterd/features/protect/machine/places.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <algorithm>
#include <filesystem>
#include <optional>

namespace clusterd::applications {
namespace {

constexpr int most_searched_entries = 100'000;

std::optional<struct statx> facts_unless_mounted(std::filesystem::path const& path) {
    struct statx facts{};
    if (::statx(AT_FDCWD, path.c_str(), AT_SYMLINK_NOFOLLOW | AT_NO_AUTOMOUNT, STATX_BASIC_STATS | STATX_BTIME, &facts) != 0 ||
        (facts.stx_attributes & STATX_ATTR_MOUNT_ROOT) != 0)
        return std::nullopt;
    return facts;
}

// rsync and tar give a new file an old time of modification, which may also lie in the future.
std::int64_t last_write_ms(struct statx const& facts) {
    auto const in_ms = [&facts](statx_timestamp time) {
        return time.tv_sec < 0 || time.tv_sec > facts.stx_ctime.tv_sec ? 0 : time.tv_sec * 1000 + time.tv_nsec / 1'000'000;
    };
    return std::max(in_ms(facts.stx_mtime), in_ms(facts.stx_btime));
}

}  // namespace

void find_newest_write(procedures::StandbyDirectory& directory) {
    directory = {directory.path, directory.since_ms};
    if (!facts_unless_mounted(directory.path)) return;
    std::error_code error;
    std::filesystem::recursive_directory_iterator entry(directory.path, error);
    for (int count = 0; !error && entry != end(entry) && count < most_searched_entries; ++count, entry.increment(error)) {
        auto const facts = facts_unless_mounted(entry->path());
        if (!facts) entry.disable_recursion_pending();
        if (!facts || S_ISDIR(facts->stx_mode) || last_write_ms(*facts) <= std::max(directory.since_ms, directory.written_ms) ||
            is_scratch(entry->path().native().substr(directory.path.size())))
            continue;
        directory.file = entry->path();
        directory.written_ms = last_write_ms(*facts);
    }
}

}  // namespace clusterd::applications
