#include "clusterd/features/standby/job/trial/file_recorder.hpp"

#include "clusterd/features/protect/machine/places.hpp"
#include "clusterd/features/standby/job/trial/steps.hpp"
#include "clusterd/platform/os/clock.hpp"

#include <poll.h>

namespace clusterd::trial {
namespace {

constexpr std::size_t most_recorded_files = 8000;
constexpr unsigned change_events = IN_MODIFY | IN_CLOSE_WRITE | IN_MOVED_TO | IN_CREATE;

bool is_worth_a_watch(std::string const& directory) {
    return directory == "/etc/ssl/certs" ||
           (applications::zone_of(directory) != applications::Zone::machine &&
            !is_within_any(directory, {"/usr/include", "/usr/src", "/usr/share/doc", "/usr/share/man", "/usr/share/locale",
                                       "/usr/share/icons", "/usr/lib/modules", "/usr/lib/firmware", "/etc/systemd",
                                       "/usr/lib/systemd", "/var/lib/docker", "/var/lib/containers", "/var/log/journal"}));
}

}  // namespace

// A large tree of data must not take the watches of the software. The walk itself would fill the queue, so the watches come last.
FileRecorder::FileRecorder(std::size_t most_watches) {
    must(static_cast<bool>(events_), "use inotify");
    watch_from({"/"}, most_watches / 3);
    watch_from({"/usr"}, most_watches - directories_.size());
}

void FileRecorder::watch_from(std::vector<std::string> directories, std::size_t most_watches) {
    for (std::size_t next = 0; next < directories.size() && directories.size() < most_watches; ++next) {
        std::error_code error, ignored;
        for (std::filesystem::directory_iterator it(directories[next], error), end;
             !error && it != end && directories.size() < most_watches; it.increment(error))
            if (!it->is_symlink(ignored) && it->is_directory(ignored) && it->path() != "/usr" && is_worth_a_watch(it->path()))
                directories.push_back(it->path());
    }
    for (std::string const& directory : directories)
        if (int const watch = events_.watch(directory, IN_OPEN | change_events); watch >= 0)
            directories_[watch] = directory == "/" ? "" : directory;
}

void FileRecorder::note(os::Inotify::Event const& event) {
    if (event.name.empty() || !directories_.contains(event.watch)) return;
    bool const is_change = (event.mask & change_events) != 0;
    std::set<std::string>& files = is_change ? written_ : read_;
    if ((is_change || (event.mask & IN_ISDIR) == 0) && files.size() < most_recorded_files)
        files.insert(directories_.at(event.watch) + "/" + event.name);
}

bool FileRecorder::listen(Duration time) {
    std::size_t const before = read_.size() + written_.size();
    pollfd input{events_.fd(), POLLIN, 0};
    for (Instant const end = boot_now() + time; ms_left(end) > 0;)
        if (::poll(&input, 1, ms_left(end)) > 0) events_.read([this](os::Inotify::Event const& event) { note(event); });
    return read_.size() + written_.size() > before;
}

}  // namespace clusterd::trial
