#include "clusterd/programs/worker/history/client_watch.hpp"

#include "clusterd/programs/worker/peer/peer_messages.hpp"
#include "clusterd/adapters/link/address.hpp"
#include "config/text/values.hpp"

#include <algorithm>
#include <cerrno>
#include <charconv>
#include <deque>
#include <utility>

namespace clusterd {

namespace {

constexpr Duration pace = std::chrono::milliseconds(10), patience = std::chrono::milliseconds(200), until = std::chrono::seconds(30), old = std::chrono::seconds(5);
constexpr std::int64_t longest_ms = 86'400'000;  // of what a peer may claim

std::optional<std::int64_t> milliseconds(std::string const& text) {
    std::int64_t n = 0;
    auto const [end, error] = std::from_chars(text.data(), text.data() + text.size(), n);
    return error == std::errc{} && end == text.data() + text.size() && n >= 0 && n <= longest_ms ? std::optional(n) : std::nullopt;
}

}  // namespace

struct ClientWatch::Question {
    struct Attempt {
        std::uint64_t number = 0;
        UniqueFd fd;
        Instant begun;
        Loop::HandlePtr connected;
    };
    std::string group, failover;
    SocketAddress to;
    Instant gone, online;
    std::deque<Attempt> attempts;
    std::uint64_t made = 0;
    Loop::HandlePtr timer;
    bool done = false;
};

ClientWatch::ClientWatch(Loop& loop, std::string self, std::function<void(ClientAnswer const&)> measured)
    : loop_(loop), self_(std::move(self)), measured_(std::move(measured)) {}
ClientWatch::~ClientWatch() = default;

void ClientWatch::configure(Spec const& spec) {
    auto const before = std::exchange(asked_, {});
    group_of_.clear();
    for (auto const& g : spec.groups) {
        auto const where = client_address(g);
        if (!where) continue;
        auto const known = before.find(g.name);
        bool const same = known != before.end() && known->second.where == *where;
        asked_[g.name] = same ? known->second : Asked{*where, {}, {}};
        group_of_[where->resource] = group_of_[where->held_by] = g.name;
    }
}

void ClientWatch::gone(std::string const& resource) {
    auto const group = group_of_.find(resource);
    if (group == group_of_.end()) return;
    Asked& asked = asked_.at(group->second);
    if (asked.gone) return;
    asked.gone = loop_.now().mono;
    asked.gone_first = resource;
}

void ClientWatch::came(std::string const& resource) {
    auto const group = group_of_.find(resource);
    if (group == group_of_.end()) return;
    Asked& asked = asked_.at(group->second);
    if (resource == asked.where.resource || resource == asked.gone_first) asked.gone.reset();
}

void ClientWatch::over(FailoverRecord const& record, bool alone, bool cut_off) {
    // An answer that comes after the move has failed is not the result of that move.
    if (!record.may_have_succeeded()) return static_cast<void>(open_.erase(record.group));
    auto const group = asked_.find(record.group);
    if (record.from.empty() || record.id.empty() || group == asked_.end()) return;
    auto const to = socket_address(group->second.where.address, group->second.where.port);
    if (!to) return;
    Now const now = loop_.now();
    std::int64_t ended_ms = record.start_wall_ms;
    for (auto const& p : record.phases) ended_ms += p.ms;
    if (now.wall_ms - ended_ms > to_ms(old)) return;  // told by a peer that couldn't be reached before: clients have their answer for long
    auto q = std::make_shared<Question>();
    q->group = record.group;
    q->failover = record.id;
    q->to = *to;
    q->online = now.mono;
    if (record.from == self_) {
        auto const gone = std::exchange(group->second.gone, {});
        if (!gone || cut_off) return;
        q->gone = *gone;
    } else if (record.to == self_ && alone) {
        q->gone = now.mono - std::chrono::milliseconds(std::clamp<std::int64_t>(now.wall_ms - record.start_wall_ms, 0, longest_ms));
    } else {
        return;  // the other node asks
    }
    open_[record.group] = q;
    ask(q);
}

void ClientWatch::ask(std::shared_ptr<Question> const& q) {
    Instant const now = loop_.now().mono;
    if (now - q->online > until) return static_cast<void>(open_.erase(q->group));
    while (!q->attempts.empty() && now - q->attempts.front().begun > patience) q->attempts.pop_front();
    std::weak_ptr<Question> const weak = q;
    UniqueFd fd(socket(q->to.family(), SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
    if (fd && connect(fd.get(), q->to.get(), q->to.length) == 0) return answered(*q);
    if (fd && errno == EINPROGRESS) {
        std::uint64_t const number = ++q->made;
        int const socket = fd.get();
        q->attempts.push_back({number, std::move(fd), now, loop_.on_writable(socket, [this, weak, number] {
                                   if (auto const asked = weak.lock()) connected(*asked, number);
                               })});
    }
    q->timer = loop_.at(now + pace, [this, weak] {
        if (auto const still = weak.lock(); still && !still->done) ask(still);
    });
}

void ClientWatch::connected(Question& q, std::uint64_t number) {
    auto const attempt = std::find_if(q.attempts.begin(), q.attempts.end(), [number](auto const& a) { return a.number == number; });
    if (q.done || attempt == q.attempts.end()) return;
    int error = 0;
    socklen_t size = sizeof error;
    if (getsockopt(attempt->fd.get(), SOL_SOCKET, SO_ERROR, &error, &size) == 0 && error == 0) return answered(q);
    loop_.post([ended = std::make_shared<Question::Attempt>(std::move(*attempt))] {});  // refused; not in its own callback
    q.attempts.erase(attempt);
}

void ClientWatch::answered(Question const& q) {
    Instant const now = loop_.now().mono;
    ClientAnswer const answer{q.failover, to_ms(now - q.online), to_ms(now - q.gone)};
    auto const it = open_.find(q.group);
    if (it == open_.end()) return;
    it->second->done = true;
    loop_.post([ended = std::move(it->second)] {});  // not in its own callback
    open_.erase(it);
    measured_(answer);
}

std::string to_line(ClientAnswer const& a) { return peer_line(PeerMessage::client_answer, a.failover + " " + std::to_string(a.first_ms) + " " + std::to_string(a.without_ms)); }

std::optional<ClientAnswer> parse_client_answer(std::string const& line) {
    auto const words = split_blanks(line);
    if (words.size() != 4 || read_peer_line(line).type != PeerMessage::client_answer) return std::nullopt;
    auto const first = milliseconds(words[2]), without = milliseconds(words[3]);
    if (!first || !without) return std::nullopt;
    return ClientAnswer{words[1], *first, *without};
}

}  // namespace clusterd
