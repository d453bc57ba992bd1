// See file_changes.hpp.
#include "clusterd/programs/worker/trials/file_changes.hpp"

#include <sys/inotify.h>
#include <array>
#include <cstring>
#include <string_view>

namespace clusterd {

int FileChanges::listen() {
    if (!inotify_) inotify_.reset(::inotify_init1(IN_NONBLOCK | IN_CLOEXEC));
    if (inotify_ && !readable_ && !pause_) {
        take_events();
        await_events();
    }
    return inotify_.get();
}

void FileChanges::ignore() {
    readable_.reset();
    pause_.reset();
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
