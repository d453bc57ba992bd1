// See connection_keeper.hpp.
#include "clusterd/adapters/connections/connection_keeper.hpp"

#include "clusterd/adapters/connections/packet_alarm.hpp"
#include "clusterd/adapters/connections/socket_table.hpp"
#include "clusterd/adapters/connections/tickle.hpp"

#include <algorithm>
#include <array>
#include <ctime>
#include <utility>

namespace clusterd {
namespace {

using connections::ListUpdate;
using std::chrono::milliseconds;

constexpr Duration between_looks = milliseconds(100);
constexpr Duration between_quiet_looks = std::chrono::seconds(30);  // They find the clients on this machine.
// With very many sockets, a pause of this many times a look's processor time limits the work to a tenth of a processor.
constexpr int pause_per_look = 9;
// The first delay lets the address's announcement go first. Linux answers a connection's tickles only every 500 ms, so the second
// round helps only if the first one was lost on its way to the client, and the later rounds also if the answer was lost.
constexpr std::array<Duration, 5> tickle_delays{milliseconds(1), milliseconds(30), milliseconds(550), milliseconds(1500),
                                                milliseconds(4000)};

Duration processor_time_of_thread() {
    timespec used{};
    clock_gettime(CLOCK_THREAD_CPUTIME_ID, &used);
    return std::chrono::seconds(used.tv_sec) + std::chrono::nanoseconds(used.tv_nsec);
}

std::vector<std::string> encode_all(std::vector<ListUpdate> const& updates) {
    std::vector<std::string> texts;
    for (ListUpdate const& update : updates) texts.push_back(encode_list_update(update));
    return texts;
}

}  // namespace

ConnectionKeeper::ConnectionKeeper(Loop& loop, Callbacks callbacks) : loop_(loop), callbacks_(std::move(callbacks)) {}

// A look that is polling must end, so that the thread can end.
ConnectionKeeper::~ConnectionKeeper() {
    lists_->waiting_jobs.add(1);
}

void ConnectionKeeper::WaitingJobs::add(int count) {
    std::lock_guard const lock(mutex_);
    count_ += count;
    changed_.notify_one();
}

bool ConnectionKeeper::WaitingJobs::any_within(Duration time) {
    std::unique_lock lock(mutex_);
    return changed_.wait_for(lock, time, [this] { return count_ > 0; });
}

void ConnectionKeeper::with_lists(std::function<Completion(Lists&)> job) {
    if (!thread_) {
        thread_.emplace("connections", loop_);
        thread_->run(as_any_thread);
    }
    lists_->waiting_jobs.add(1);
    thread_->run([this, job = std::move(job), lists = lists_, back = thread_->back()] {
        lists->waiting_jobs.add(-1);
        std::size_t const before = lists->received.size();
        if (Completion completion = job(*lists)) back->post(std::move(completion));
        if (std::size_t const after = lists->received.size(); after != before)
            back->post([this, after] { callbacks_.received_changed(after); });
    });
}

// The work of a timer only starts a job, because a timer must not be replaced within its own call.
void ConnectionKeeper::at_time(Loop::HandlePtr& timer, Duration delay, Completion work) {
    timer = loop_.at(loop_.now().mono + delay, std::move(work));
}

bool ConnectionKeeper::is_configured(IpAddress const& address) const {
    return std::ranges::any_of(addresses_, [&](auto const& entry) { return entry.second == address; });
}

void ConnectionKeeper::report(std::string const& why) {
    if (!std::exchange(reported_, true)) callbacks_.failed(why);
}

// ---- which addresses are here --------------------------------------------------------------------------------------------------

void ConnectionKeeper::configure(std::map<std::string, IpAddress> addresses_by_resource) {
    for (auto const& [resource, address] : std::exchange(addresses_, std::move(addresses_by_resource))) {
        if (is_configured(address)) continue;
        address_left(address);
        with_lists([removed = address](Lists& lists) -> Completion {
            lists.received.forget(removed);
            return {};
        });
    }
}

void ConnectionKeeper::online(std::string const& resource, bool here) {
    auto const found = addresses_.find(resource);
    if (found == addresses_.end()) return;
    if (here)
        address_came(found->second);
    else
        address_left(found->second, watcher_ && !spared_.contains(found->second) ? watcher_(resource) : nullptr);
}

void ConnectionKeeper::nothing_online() {
    for (auto const& [resource, address] : addresses_) address_left(address);
}

void ConnectionKeeper::spare(IpAddress const& address, bool spared) {
    if (spared)
        spared_.insert(address);
    else
        spared_.erase(address);
}

void ConnectionKeeper::address_came(IpAddress const& address) {
    if (!served_.try_emplace(address).second) return;
    with_lists([address](Lists& lists) -> Completion {
        lists.sent.begin(address);
        lists.counters_when_complete.clear();
        return {};
    });
    schedule_tickles(address, 0);
    look_after(between_looks);
}

void ConnectionKeeper::address_left(IpAddress const& address, std::function<void(std::size_t)> counted) {
    if (served_.erase(address) == 0) return;
    with_lists([this, address, counted = std::move(counted)](Lists& lists) -> Completion {
        auto const current = connections::list_connections({address});
        auto const last = lists.sent.end(address, current ? *current : connections::ConnectionsByAddress{});
        std::size_t const open = current && current->contains(address) ? current->at(address).size() : 0;
        return [this, updates = encode_all(last), counted, open] {
            send(updates);
            if (counted) counted(open);
        };
    });
}

// ---- telling the peer ----------------------------------------------------------------------------------------------------------

void ConnectionKeeper::peer_wants_lists() {
    peer_wants_lists_ = true;
    if (served_.empty()) return;
    with_lists([](Lists& lists) -> Completion {
        lists.sent.begin_all_again();
        lists.counters_when_complete.clear();
        return {};
    });
    look_after(Duration{0});
}

void ConnectionKeeper::peer_lost() {
    peer_wants_lists_ = false;
}

void ConnectionKeeper::look_after(Duration delay) {
    look_is_owed_ = true;
    alarm_watches_.clear();
    alarms_.reset();
    if (looking_ || !peer_wants_lists_ || served_.empty()) return;
    looking_ = true;
    at_time(look_timer_, delay, [this] { look(); });
}

void ConnectionKeeper::look_after_packet(Alarms alarms, Duration pause) {
    alarms_ = std::move(alarms);
    auto const look_soon = [this, earliest = loop_.now().mono + pause] {
        look_after(std::max(earliest - loop_.now().mono, between_looks / 2));  // The handshake needs some time.
    };
    for (UniqueFd const& alarm : *alarms_) alarm_watches_.push_back(loop_.on_readable(alarm.get(), look_soon));
    at_time(look_timer_, between_quiet_looks, look_soon);
}

void ConnectionKeeper::look() {
    look_is_owed_ = false;
    std::set<IpAddress> addresses;
    for (auto const& [address, timer] : served_) addresses.insert(address);
    with_lists([this, addresses](Lists& lists) { return look_when_changed(lists, addresses); });
}

// This runs on the thread. While no connection opens or closes, the thread polls the counters without waking the loop. Another job
// ends the polling at once, and the next look then comes when the next poll was due. Without connections, nothing polls: the
// alarms are opened before the look, so they tell of every connection that it misses.
ConnectionKeeper::Completion ConnectionKeeper::look_when_changed(Lists& lists, std::set<IpAddress> const& addresses) {
    Alarms const alarms = std::make_shared<std::vector<UniqueFd>>(lists.found_none ? connections::open_packet_alarms(addresses)
                                                                                   : std::vector<UniqueFd>());
    connections::ConnectionCounters kernel;
    std::string counters = kernel.read();
    while (alarms->empty() && !counters.empty() && counters == lists.counters_when_complete) {
        Instant const due = boot_now() + between_looks;
        if (lists.waiting_jobs.any_within(between_looks)) {
            return [this, due] {
                looking_ = false;
                look_after(std::clamp(due - boot_now(), Duration{0}, between_looks));
            };
        }
        counters = kernel.read();
    }
    Duration const began = processor_time_of_thread();
    auto const current = connections::list_connections(addresses);
    auto const round = current ? lists.sent.follow(*current) : connections::SentLists::Updates{};
    lists.counters_when_complete = round.complete ? counters : "";
    lists.found_none = current && current->empty() && round.complete;
    std::string const error = current ? "" : current.error();
    Duration const pause = std::max(between_looks, (processor_time_of_thread() - began) * pause_per_look);
    return
        [this, updates = encode_all(round.updates), error, pause, quiet = lists.found_none && !alarms->empty() ? alarms : nullptr] {
            send(updates);
            if (!error.empty()) report(error);
            looking_ = false;
            if (quiet && !look_is_owed_) return look_after_packet(quiet, pause);
            look_after(pause);
        };
}

void ConnectionKeeper::send(std::vector<std::string> const& updates) const {
    if (!peer_wants_lists_) return;
    for (std::string const& update : updates) callbacks_.send(update);
}

// ---- taking over ---------------------------------------------------------------------------------------------------------------

void ConnectionKeeper::take(std::string_view update) {
    with_lists([this, text = std::string(update)](Lists& lists) -> Completion {
        auto const decoded = connections::decode_list_update(text);
        if (!decoded) return {};
        lists.received.apply(*decoded);
        if (decoded->kind == ListUpdate::Kind::remove) return {};
        return [this, address = decoded->address, kind = decoded->kind] {
            if (served_.contains(address)) {
                schedule_tickles(address, 0);  // The previous owner's last connections have arrived after the address.
            } else if (kind == ListUpdate::Kind::replace && is_configured(address) && !spared_.contains(address)) {
                with_lists([address](Lists&) -> Completion {
                    connections::abort_connections(address);
                    return {};
                });
            }
        };
    });
}

void ConnectionKeeper::resume_tickles(IpAddress const& address, bool all_finished) {
    postponed_.erase(address);
    if (!all_finished || !served_.contains(address)) return schedule_tickles(address, 0);
    with_lists([address](Lists& lists) -> Completion {
        lists.received.forget(address);
        return {};
    });
}

void ConnectionKeeper::reset(std::string update) {
    with_lists([this, text = std::move(update)](Lists&) -> Completion {
        auto const decoded = connections::decode_list_update(text);
        if (!decoded) return {};
        return [this, text, address = decoded->address] {
            if (served_.contains(address)) take(text);
        };
    });
}

void ConnectionKeeper::schedule_tickles(IpAddress const& address, std::size_t round) {
    auto const served = served_.find(address);
    if (served == served_.end() || postponed_.contains(address)) return;
    at_time(served->second, tickle_delays.at(round), [this, address, round] { tickle(address, round); });
}

void ConnectionKeeper::tickle(IpAddress const& address, std::size_t round) {
    with_lists([this, address, round](Lists& lists) -> Completion {
        auto const waiting = lists.received.of(address);
        auto const sent = connections::send_tickles(address, waiting);
        if (!sent) return [this, why = sent.error()] { report(why); };
        if (round + 1 == tickle_delays.size() || waiting.empty()) {
            lists.received.forget(address);
            return {};
        }
        return [this, address, round] { schedule_tickles(address, round + 1); };
    });
}

}  // namespace clusterd
