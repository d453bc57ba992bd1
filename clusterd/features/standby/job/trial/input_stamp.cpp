#include "clusterd/features/standby/job/trial/input_stamp.hpp"

#include "clusterd/features/standby/job/trial/sandbox_network.hpp"
#include "clusterd/features/standby/job/trial/steps.hpp"
#include "clusterd/platform/os/unit_files.hpp"

#include <fmt/format.h>

#include <sys/inotify.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/xattr.h>
#include <algorithm>
#include <array>

namespace clusterd::trial {
namespace {

constexpr std::size_t most_stamped_entries = 20'000, most_watched_directories = 1000;  // For each input.
constexpr unsigned own_events = IN_ATTRIB | IN_DELETE_SELF | IN_MOVE_SELF;
constexpr unsigned content_events = own_events | IN_CREATE | IN_DELETE | IN_MOVE | IN_MODIFY;

std::int64_t milliseconds_of(timespec const& time) {
    return time.tv_sec * 1000 + time.tv_nsec / 1'000'000;
}

std::string access_rights_of(std::string const& path, struct stat const& status) {
    std::array<char, 512> list{};
    ssize_t const size = ::getxattr(path.c_str(), "system.posix_acl_access", list.data(), list.size());
    return fmt::format("{} {} {} ", status.st_mode, status.st_uid, status.st_gid)
        .append(list.data(), static_cast<std::size_t>(std::max<ssize_t>(size, 0)));
}

bool is_no_input(std::filesystem::path const& path) {
    std::string const name = path.filename();
    return name.starts_with("zzz-clusterd") || name == ".git" || name == "__pycache__" || name.ends_with(".swp") ||
           name.ends_with(".swx");
}

class InputStamper {
public:
    explicit InputStamper(int inotify_fd) : inotify_fd_(inotify_fd) {}

    InputStamp run(TrialInput const& input) {
        bool const has_content = input.kind >= TrialInputKind::folder;
        watch(input.path, has_content ? content_events : own_events);
        struct stat status{};
        if (::stat(input.path.c_str(), &status) != 0) {
            if (input.kind != TrialInputKind::data) watch(std::filesystem::path(input.path).parent_path(), IN_CREATE | IN_MOVED_TO);
            return {.text = hex_text(sum_)};
        }
        if (struct statvfs mount{}; ::statvfs(input.path.c_str(), &mount) == 0)
            sum_ += (mount.f_flag & (ST_RDONLY | ST_NOEXEC)) + (is_full(mount) ? 1024U : 0U);
        if (has_content) {
            add_content(input.path, status, input.kind == TrialInputKind::tree ? 32 : 1);
        } else {
            add_text(access_rights_of(input.path, status));
            // A write sets both times, and a change of the owner or the mode only this one.
            bool const is_later = milliseconds_of(status.st_ctim) != milliseconds_of(status.st_mtim);
            if (is_later && input.kind == TrialInputKind::place) note_time(input.path, status);
        }
        return {hex_text(sum_), true, newest_ms_};
    }

private:
    void watch(std::string const& path, unsigned events) {
        if (++watches_ <= most_watched_directories) ::inotify_add_watch(inotify_fd_, path.c_str(), events | IN_MASK_ADD);
    }

    void add_text(std::string const& text) { sum_ += std::hash<std::string>()(text); }

    // clusterd's own drop-ins come and go there.
    void note_time(std::string const& path, struct stat const& status) {
        if (!S_ISDIR(status.st_mode) || !lies_within(path, "/run"))
            newest_ms_ = std::max(newest_ms_, milliseconds_of(status.st_ctim));
    }

    void add_content(std::string const& path, struct stat const& status, int depth) {
        note_time(path, status);
        if (!S_ISDIR(status.st_mode)) {
            bool const is_read = S_ISREG(status.st_mode) && status.st_size < (1 << 20) && is_within_any(path, {"/etc", "/run"});
            std::string const content = is_read ? text_of_file(path) : std::to_string(milliseconds_of(status.st_ctim));
            return add_text(path + access_rights_of(path, status) + content);
        }
        if (!lies_within(path, "/run")) add_text(path + access_rights_of(path, status));
        if (depth == 0) return;
        watch(path, content_events);
        for (std::filesystem::path const& entry : unit_files::entries_of_directory(path))
            if (!is_no_input(entry) && ++entries_ <= most_stamped_entries) add_entry(entry, depth - 1);
    }

    void add_entry(std::string const& path, int depth) {
        struct stat status{};
        if (::lstat(path.c_str(), &status) != 0) return;
        if (!S_ISLNK(status.st_mode)) return add_content(path, status, depth);
        std::error_code error;
        add_text(path + std::filesystem::read_symlink(path, error).string());
        if (::stat(path.c_str(), &status) == 0 && S_ISREG(status.st_mode)) add_content(path, status, 0);
    }

    int const inotify_fd_;
    std::uint64_t sum_ = 0;
    std::int64_t newest_ms_ = 0;
    std::size_t entries_ = 0, watches_ = 0;
};

}  // namespace

InputStamp stamp_and_watch(TrialInput const& input, int inotify_fd) {
    return InputStamper(inotify_fd).run(input);
}

std::string stamp_of_machine() {
    std::string text = text_of_file("/proc/sys/kernel/osrelease");
    for (auto const& [name, value] : network_settings()) text += value;
    return hex_text(std::hash<std::string>()(text));
}

}  // namespace clusterd::trial
