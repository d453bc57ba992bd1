// See change_watch.hpp.
#include "clusterd/programs/agent/trial/change_watch.hpp"

#include "clusterd/platform/os/files.hpp"
#include "clusterd/platform/os/unit_files.hpp"
#include "clusterd/programs/agent/trial/steps.hpp"

#include <sys/fanotify.h>
#include <sys/inotify.h>
#include <unistd.h>
#include <algorithm>
#include <sstream>

namespace clusterd::trial {
namespace {

constexpr std::size_t most_change_watches = 4000;
constexpr unsigned entry_events = IN_ATTRIB | IN_CREATE | IN_DELETE | IN_MOVE | IN_MOVE_SELF;
constexpr unsigned content_events = entry_events | IN_MODIFY;
constexpr unsigned own_events = IN_ATTRIB | IN_DELETE_SELF | IN_MOVE_SELF;
constexpr std::size_t most_searched_files = 500, largest_searched_file = 128U << 10U;

}  // namespace

ChangeWatch::ChangeWatch(int inotify_fd)
    : inotify_fd_(inotify_fd),
      reads_(::fanotify_init(FAN_CLASS_NOTIF | FAN_CLOEXEC | FAN_NONBLOCK, O_RDONLY | O_CLOEXEC | O_NONBLOCK)) {}

bool ChangeWatch::add(std::string const& path, unsigned events) {
    if (added_.size() >= most_change_watches || !added_.emplace(path, events).second) return false;
    return ::inotify_add_watch(inotify_fd_, path.c_str(), events | IN_MASK_ADD) >= 0;
}

void ChangeWatch::add_system_files() {
    for (char const* path : {"/var/lib/dpkg/status", "/var/lib/rpm/rpmdb.sqlite", "/lib/systemd/system", "/run/systemd/system",
                             "/run/systemd/system.control", "/etc"})
        add_tree(path);
    add("/run/systemd", IN_CREATE);  // system.control appears with the first `systemctl set-property --runtime`.
    for (char const* path :
         {"/usr/bin", "/usr/sbin", "/usr/lib", "/usr/lib64", "/usr/local/bin", "/usr/local/sbin", "/usr/local/lib"})
        add(path, content_events);
    for (auto const& path : unit_files::entries_of_directory("/usr/lib"))
        if (path.native().find("-linux-") != std::string::npos) add(path, content_events);
}

void ChangeWatch::add_code_of(std::vector<pid_t> const& processes) {
    for (pid_t const pid : processes) {
        std::string const mappings = file_text("/proc/" + std::to_string(pid) + "/maps");
        for (std::string_view const line : split_lines(mappings))
            if (std::size_t const path = line.find('/'); path != std::string_view::npos && line.find(" r-xp ") < path)
                add_file(std::string(line.substr(path)));
    }
}

void ChangeWatch::add_tree(std::string const& path) {
    if (path.ends_with("/.git") || path == "/etc/lvm" || !add(path, content_events)) return;
    std::error_code error, ignored;
    for (std::filesystem::directory_iterator it(path, error), end; !error && it != end; it.increment(error))
        if (!it->is_symlink(ignored) && it->is_directory(ignored)) add_tree(it->path());
}

void ChangeWatch::add_named_path(std::string const& path) {
    std::filesystem::path place = std::filesystem::path(path).lexically_normal();
    if (!place.has_relative_path() ||
        is_within_any(place.native(), {"/run", "/var/run", "/var/lock", "/dev", "/proc", "/sys", "/tmp", "/var/tmp"}))
        return;
    if (!is_within_any(place.native(), {"/var/log", "/var/cache", "/var/spool", "/var/lib"})) add(place, content_events);
    for (; place.has_relative_path(); place = place.parent_path()) add(place, own_events);
}

void ChangeWatch::add_paths_named_in(std::string const& tree) {
    std::vector<std::string> files{tree};
    std::error_code error;
    for (std::filesystem::recursive_directory_iterator it(tree, error), end;
         !error && it != end && files.size() < most_searched_files; it.increment(error))
        files.push_back(it->path());
    for (std::string const& file : files) {
        if (!std::filesystem::is_regular_file(file, error)) continue;
        if (std::filesystem::is_symlink(file, error)) add_named_path(std::filesystem::canonical(file, error));
        auto text = os::read_file(file, largest_searched_file);
        if (!text) continue;
        std::ranges::replace_if(
            *text, [](char sign) { return std::string_view("\"';,=:<>").find(sign) != std::string_view::npos; }, ' ');
        std::istringstream words(*text);
        for (std::string word; words >> word;) {
            if (word.starts_with('#'))
                std::getline(words, word);
            else if (word.starts_with('/') && !word.starts_with("//"))
                add_named_path(word);
        }
    }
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
