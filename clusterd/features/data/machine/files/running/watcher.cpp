#include "clusterd/features/data/machine/files/running/watcher.hpp"

#include "clusterd/features/data/machine/files/disk/tree.hpp"
#include "clusterd/platform/os/clock.hpp"
#include "config/file_sets.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <algorithm>

namespace clusterd::files {
namespace {

constexpr Duration quiet_time = std::chrono::milliseconds(300);
constexpr Duration longest_series = std::chrono::seconds(10);
constexpr Duration scan_period = std::chrono::minutes(1);
constexpr Duration poll_period = std::chrono::milliseconds(1500);

// Setting the time of a directory or a link, as tar does, also raises IN_MODIFY, and no IN_CLOSE_WRITE follows.
bool can_be_open_for_writing(std::string const& root, std::string const& path) {
    struct stat status{};
    return ::fstatat(AT_FDCWD, joined(root, path).c_str(), &status, path.empty() ? 0 : AT_SYMLINK_NOFOLLOW) == 0 &&
           S_ISREG(status.st_mode);
}

}  // namespace

void Watcher::read_events() {
    inotify_.read([this](os::Inotify::Event const& event) { take(event); });
}

void Watcher::take(os::Inotify::Event const& event) {
    auto const directory = directories_.find(event.watch);
    bool const is_inside = directory != directories_.end();
    std::string const path = is_inside ? joined(directory->second, event.name) : "";
    if ((event.mask & IN_IGNORED) != 0) directories_.erase(event.watch);
    if (event.name.starts_with(temporary_prefix) || is_excluded(files_, path)) return;
    if (!is_inside && !event.name.empty() && !roots_.contains({event.watch, event.name})) return;
    last_path_ = path;
    last_event_ = boot_now();
    first_event_ = std::min(first_event_, last_event_);
    if ((event.mask & IN_DELETE) != 0) last_removal_ = last_event_;
    if ((event.mask & IN_MODIFY) != 0 && can_be_open_for_writing(files_.path, path)) being_written_.insert(path);
    if ((event.mask & (IN_CLOSE_WRITE | IN_DELETE | IN_MOVE)) != 0) being_written_.erase(path);
    if ((event.mask & IN_Q_OVERFLOW) != 0) being_written_.clear();
}

void Watcher::scan_begins() {
    scanned_ = boot_now();
    first_event_ = forever;
    being_written_.clear();
    must_poll_ = false;
    roots_ = {{add_watch(parent_of(files_.path) + "/"), name_of(files_.path)}};
    std::string const real = Tree(files_.path).real_path();
    roots_.emplace(add_watch(parent_of(real) + "/"), name_of(real));
}

void Watcher::watch_directory(int directory, std::string const& path) {
    if (int const watch = add_watch(path_of_descriptor(directory)); watch >= 0) directories_[watch] = path;
}

int Watcher::add_watch(std::string const& path) {
    constexpr std::uint32_t changes = IN_MODIFY | IN_CLOSE_WRITE | IN_ATTRIB | IN_CREATE | IN_DELETE | IN_MOVE | IN_MOVE_SELF;
    int const watch = inotify_.watch(path, changes | IN_EXCL_UNLINK);
    if (watch < 0) must_poll_ = true;
    return watch;
}

Instant Watcher::scan_due() const {
    if (first_event_ == forever) return scanned_ + (must_poll_ ? poll_period : scan_period);
    // A removal gets more time, so that an emptied tree is seen as a whole.
    Instant const latest = std::clamp(last_removal_ + quiet_time, first_event_ + longest_series, first_event_ + scan_period);
    return being_written_.empty() ? std::min(last_event_ + quiet_time, latest) : latest;
}

}  // namespace clusterd::files
