// Keeps the newest of what can't be sent. See outbox.hpp.
#include "clusterd/programs/agent/outbox.hpp"

#include <sys/socket.h>
#include <algorithm>
#include <cerrno>

namespace clusterd {
namespace {

constexpr std::size_t max_answers = 32'768;  // twice as many as there can be resources: each may wait for one

std::string key_of(host::Message const& message) {
    if (auto const* m = std::get_if<host::Changed>(&message)) return "state " + m->resource;
    if (auto const* m = std::get_if<host::HealthSeen>(&message)) return "health " + std::to_string(m->check) + " " + m->resource;
    if (std::holds_alternative<host::Pong>(message)) return "pong";
    return {};
}

// False: not now (kept). A socket that is broken for good takes everything: the frame is lost either way.
bool try_send(int fd, std::string const& frame) {
    for (;;) {
        if (::send(fd, frame.data(), frame.size(), MSG_DONTWAIT | MSG_NOSIGNAL) >= 0) return true;
        if (errno != EINTR) return errno != EAGAIN && errno != ENOBUFS;
    }
}

}  // namespace

void Outbox::send(int fd, host::Message const& message) {
    auto frame = host::encode(message);
    if (!frame) return;  // can't be: messages are cut, and only configurations are long
    if (!waiting_.empty() || !try_send(fd, *frame)) keep(key_of(message), std::move(*frame));
}

void Outbox::flush(int fd) {
    while (!waiting_.empty() && try_send(fd, waiting_.front().frame)) forget(waiting_.begin());
}

void Outbox::clear() {
    waiting_.clear();
    by_key_.clear();
    answers_ = 0;
}

void Outbox::forget(Place which) {
    if (which->key.empty()) --answers_;
    else by_key_.erase(which->key);
    waiting_.erase(which);
}

// The newest stands at the end: the order of what is kept is the order in which it happened.
void Outbox::keep(std::string key, std::string frame) {
    bool const answer = key.empty();
    if (auto const same = by_key_.find(key); !answer && same != by_key_.end()) forget(same->second);
    if (answer && answers_ == max_answers) forget(std::find_if(waiting_.begin(), waiting_.end(), [](Waiting const& w) { return w.key.empty(); }));
    waiting_.push_back({std::move(key), std::move(frame)});
    if (answer) ++answers_;
    else by_key_[waiting_.back().key] = std::prev(waiting_.end());
}

}  // namespace clusterd
