// See file_changes.hpp.
#include "clusterd/programs/worker/trials/file_changes.hpp"

#include <fcntl.h>
#include <poll.h>
#include <sys/inotify.h>
#include <array>
#include <cstring>
#include <string_view>

namespace clusterd {

FileChanges::FileChanges(Loop& loop, std::function<void()> changed)
    : loop_(loop), changed_(std::move(changed)), mounts_(::open("/proc/self/mountinfo", O_RDONLY | O_CLOEXEC)) {}

bool FileChanges::take_mount_changes() const {
    pollfd table{mounts_.get(), POLLPRI, 0};
    return ::poll(&table, 1, 0) > 0;
}

// inotify does not report a filesystem that is mounted over a directory or remounted read-only.
void FileChanges::await_mount_changes() {
    next_look_at_mounts_ = loop_.at(loop_.now().mono + std::chrono::seconds(30), [this] {
        await_mount_changes();
        if (take_mount_changes()) changed_();
    });
}

int FileChanges::listen() {
    if (!inotify_) inotify_.reset(::inotify_init1(IN_NONBLOCK | IN_CLOEXEC));
    if (inotify_ && !readable_ && !pause_) {
        take_events();
        await_events();
        take_mount_changes();
        await_mount_changes();
    }
    return inotify_.get();
}

void FileChanges::ignore() {
    readable_.reset();
    pause_.reset();
    next_look_at_mounts_.reset();
}

void FileChanges::await_events() {
    readable_ = loop_.on_readable(inotify_.get(), [this] {
        pause_ = loop_.at(loop_.now().mono + std::chrono::milliseconds(500), [this] { await_events(); });
        if (take_events()) changed_();
        readable_.reset();
    });
}

// Returns whether any event concerns more than an editor's own files.
bool FileChanges::take_events() {
    bool relevant = false;
    std::array<char, 16384> events{};
    for (int round = 0; round < 16; ++round) {
        ssize_t const size = ::read(inotify_.get(), events.data(), events.size());
        if (size <= 0) break;
        for (std::size_t place = 0; place < static_cast<std::size_t>(size);) {
            std::uint32_t length = 0;
            std::memcpy(&length, events.data() + place + offsetof(inotify_event, len), sizeof length);
            std::string_view const name = length == 0 ? "" : events.data() + place + sizeof(inotify_event);
            relevant = relevant || !(name.ends_with(".swp") || name.ends_with(".swx"));
            place += sizeof(inotify_event) + length;
        }
    }
    return relevant;
}

}  // namespace clusterd
