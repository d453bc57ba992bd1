#include "clusterd/features/data/machine/copies/model/change_watch.hpp"

#include <sys/ioctl.h>
#include <algorithm>

namespace clusterd::copying {

// A renamed directory keeps its watch, and gets its new path here.
void ChangeWatch::watch(int directory, std::string const& path) {
    std::uint32_t const changes =
        IN_MODIFY | IN_ATTRIB | IN_CREATE | IN_DELETE | IN_MOVE | (closing_ == Closing::counts ? IN_CLOSE_WRITE : IN_EXCL_UNLINK);
    int const watch = inotify_.watch(files::path_of_descriptor(directory), changes);
    if (watch < 0)
        lacks_watches_ = true;
    else
        directories_[watch] = path;
}

// Only the events that are queued now are read, because a busy writer would never let the queue run empty.
ChangeWatch::Changes ChangeWatch::take() {
    Changes changes{.is_complete = !std::exchange(lacks_watches_, false)};
    int queued = 0;
    if (::ioctl(inotify_.fd(), FIONREAD, &queued) != 0) changes.is_complete = false;
    for (ssize_t left = queued, count = 0; left > 0; left -= count) {
        count = inotify_.read([&](os::Inotify::Event const& event) { note(event, changes); });
        if (count <= 0) return {.is_complete = false};
    }
    return changes;
}

void ChangeWatch::note(os::Inotify::Event const& event, Changes& changes) {
    auto const& [watch, mask, name] = event;
    if ((mask & IN_Q_OVERFLOW) != 0) changes.is_complete = false;
    auto const directory = directories_.find(watch);
    if (directory == directories_.end()) return;
    if ((mask & IN_IGNORED) != 0) {
        directories_.erase(directory);
        return;
    }
    bool const changes_names = (mask & (IN_CREATE | IN_DELETE | IN_MOVE)) != 0;
    if (changes_names) changes.paths.try_emplace(directory->second, Depth::path);
    std::string const path = files::joined(directory->second, name);
    if ((mask & IN_ATTRIB) == 0 || (mask & IN_MODIFY) != 0)
        changes.only_attributes.erase(path);
    else if (!changes.paths.contains(path))
        changes.only_attributes.insert(path);
    Depth& depth = changes.paths[path];
    depth = std::max(depth, changes_names ? Depth::tree : Depth::path);
}

}  // namespace clusterd::copying
