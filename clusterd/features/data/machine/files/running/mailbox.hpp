// What waits for a set's thread. Any thread may post.
#pragma once

#include "clusterd/features/data/machine/files/exchange/parcels.hpp"
#include "clusterd/features/data/model/messages/files_messages.hpp"
#include "clusterd/platform/os/clock.hpp"
#include "clusterd/platform/os/unique_fd.hpp"

#include <poll.h>
#include <sys/eventfd.h>
#include <algorithm>
#include <deque>
#include <mutex>
#include <variant>

namespace clusterd::files {

struct Situation {
    std::int64_t session = 0;
    bool owner = false;
    Instant since = long_ago;
};

// Another set of the group has changed, which may make this one valid.
struct NeighbourChanged {};

// A change of this set was admitted together with a change of another set.
struct ChangeAdmitted {};

using Letter = std::variant<Situation, Parcel, JobRequest, NeighbourChanged, ChangeAdmitted>;

class Mailbox {
public:
    void post(Letter letter) {
        std::lock_guard const lock(mutex_);
        letters_.push_back(std::move(letter));
        ::eventfd_write(bell_.get(), 1);
    }

    template <class Kind>
    bool has() {
        std::lock_guard const lock(mutex_);
        return find<Kind>() != letters_.end();
    }

    template <class Kind>
    std::optional<Kind> take() {
        std::lock_guard const lock(mutex_);
        auto const found = find<Kind>();
        if (found == letters_.end()) return std::nullopt;
        std::optional<Kind> letter = std::get<Kind>(std::move(*found));
        letters_.erase(found);
        return letter;
    }

    bool is_empty() {
        std::lock_guard const lock(mutex_);
        return letters_.empty();
    }

    // Returns early if something was posted since the last call, or if `other_fd` is readable.
    void wait(Instant deadline, int other_fd = -1) {
        std::array<pollfd, 2> watched{{{bell_.get(), POLLIN, 0}, {other_fd, POLLIN, 0}}};
        ::poll(watched.data(), watched.size(), ms_left(std::max(deadline, boot_now())));
        eventfd_t count = 0;
        ::eventfd_read(bell_.get(), &count);
    }

private:
    template <class Kind>
    std::deque<Letter>::iterator find() {
        return std::ranges::find_if(letters_, [](Letter const& letter) { return std::holds_alternative<Kind>(letter); });
    }

    std::mutex mutex_;
    std::deque<Letter> letters_;
    UniqueFd bell_{::eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC)};
};

}  // namespace clusterd::files
