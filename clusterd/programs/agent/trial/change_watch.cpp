// See change_watch.hpp.
#include "clusterd/programs/agent/trial/change_watch.hpp"

#include "clusterd/programs/agent/trial/steps.hpp"

#include <sys/fanotify.h>
#include <sys/inotify.h>
#include <unistd.h>

namespace clusterd::trial {
namespace {

constexpr std::size_t most_change_watches = 4000;
constexpr unsigned entry_events = IN_ATTRIB | IN_CREATE | IN_DELETE | IN_MOVE | IN_MOVE_SELF;
constexpr unsigned content_events = entry_events | IN_MODIFY;

}  // namespace

ChangeWatch::ChangeWatch(int inotify_fd)
    : inotify_fd_(inotify_fd),
      reads_(::fanotify_init(FAN_CLASS_NOTIF | FAN_CLOEXEC | FAN_NONBLOCK, O_RDONLY | O_CLOEXEC | O_NONBLOCK)) {}

bool ChangeWatch::add(std::string const& path, unsigned events) {
    if (added_.size() >= most_change_watches || !added_.emplace(path, events).second) return false;
    return ::inotify_add_watch(inotify_fd_, path.c_str(), events | IN_MASK_ADD) >= 0;
}

void ChangeWatch::add_system_files() {
    for (char const* path :
         {"/var/lib/dpkg/status", "/var/lib/rpm/rpmdb.sqlite", "/lib/systemd/system", "/run/systemd/system", "/etc"})
        add_tree(path);
}

void ChangeWatch::add_tree(std::string const& path) {
    if (path.ends_with("/.git") || path == "/etc/lvm" || !add(path, content_events)) return;
    std::error_code error, ignored;
    for (std::filesystem::directory_iterator it(path, error), end; !error && it != end; it.increment(error))
        if (!it->is_symlink(ignored) && it->is_directory(ignored)) add_tree(it->path());
}

void ChangeWatch::observe_reads(std::vector<std::string> const& overlays) const {
    for (std::string const& point : overlays)
        ::fanotify_mark(reads_.get(), FAN_MARK_ADD | FAN_MARK_FILESYSTEM, FAN_CLOSE_NOWRITE, AT_FDCWD, point.c_str());
}

void ChangeWatch::add_file(std::string const& path) {
    if (is_within_any(path, {"/var/log", "/var/cache", "/var/spool", "/tmp", "/var/tmp"}) || !add(path, content_events)) return;
    unsigned events = entry_events;
    for (auto parent = std::filesystem::path(path).parent_path(); parent.has_relative_path(); parent = parent.parent_path())
        add(parent, std::exchange(events, IN_MOVE_SELF));
}

void ChangeWatch::add_files_that_were_read() {
    fanotify_event_metadata event{};
    for (int count = 0; count < 1000 && ::read(reads_.get(), &event, sizeof event) > 0; ++count) {
        UniqueFd const file(event.fd);
        std::error_code error;
        auto const path = std::filesystem::read_symlink("/proc/self/fd/" + std::to_string(file.get()), error);
        if (!error) add_file(path);
    }
}

}  // namespace clusterd::trial
