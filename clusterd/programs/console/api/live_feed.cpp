#include "clusterd/programs/console/api/live_feed.hpp"

#include "clusterd/programs/console/api/json.hpp"

#include <algorithm>

namespace clusterd::console {
namespace {

// An event ends the wait early. The poll finds the changes that have no event.
constexpr Clock::duration shortest_poll = std::chrono::milliseconds(100);
constexpr Clock::duration longest_poll = std::chrono::seconds(1);
constexpr auto retry_interval = std::chrono::milliseconds(250);

}  // namespace

LiveFeed::~LiveFeed() {
    {
        std::lock_guard const lock(mutex_);
        stopping_ = true;
    }
    changed_.notify_all();
    if (thread_.joinable()) thread_.join();
}

bool LiveFeed::add(std::shared_ptr<EventStream> const& stream) {
    std::lock_guard const lock(mutex_);
    std::erase_if(subscribers_, [](Subscriber const& subscriber) { return subscriber.stream.expired(); });
    if (subscribers_.size() >= most_streams) return false;
    subscribers_.push_back({stream});
    if (!thread_.joinable()) thread_ = std::thread([this] { run(); });
    changed_.notify_all();
    return true;
}

void LiveFeed::broadcast(std::string_view event, std::string_view json) {
    std::lock_guard const lock(mutex_);
    for (Subscriber const& subscriber : subscribers_)
        if (auto const stream = subscriber.stream.lock()) stream->send(event, json);
}

// The daemon is asked in the name of any subscriber whose session is still valid.
std::optional<Identity> LiveFeed::wait_for_subscriber() {
    std::unique_lock lock(mutex_);
    while (!stopping_) {
        for (Subscriber const& subscriber : subscribers_) {
            auto const stream = subscriber.stream.lock();
            if (auto session = stream ? stream->session() : std::nullopt) return std::move(session->identity);
        }
        last_event_.reset();
        changed_.wait(lock);
    }
    return std::nullopt;
}

void LiveFeed::run() {
    Clock::duration cost{};
    while (auto const identity = wait_for_subscriber()) {
        // The pauses grow with the cost of a status, so that a large cluster is not polled all the time.
        bool const responds = forward_events(*identity, std::clamp(4 * cost, shortest_poll, longest_poll));
        auto const started = Clock::now();
        if (!responds || !forward_status(*identity)) {
            std::this_thread::sleep_for(retry_interval);
            continue;
        }
        cost = Clock::now() - started;
        std::this_thread::sleep_for(std::clamp<Clock::duration>(cost, std::chrono::milliseconds(10), longest_poll));
    }
}

// The first call only learns where the history ends.
bool LiveFeed::forward_events(Identity const& identity, Clock::duration wait) {
    auto const wait_ms = std::chrono::duration_cast<std::chrono::milliseconds>(wait).count();
    std::string const query = last_event_ ? "limit=1000&wait_ms=" + std::to_string(wait_ms) + "&after=" + *last_event_ : "limit=1";
    Answer const answer = cluster_.get(identity, "/v1/events?" + query);
    if (answer.status == 400) last_event_.reset();
    if (!answer.ok()) return report_failure(answer);
    json::value const document = parse_json(answer.body);
    json::array const& events = array_member(document, "events");
    if (last_event_ && !events.empty()) broadcast("events", answer.body);
    last_event_ = events.empty() ? last_event_.value_or("") : text_member(events.back(), "id");
    return true;
}

bool LiveFeed::forward_status(Identity const& identity) {
    Answer const answer = cluster_.get(identity, "/v1/status");
    if (!answer.ok()) return report_failure(answer);
    auto const change = changes_.compare(answer.body, Clock::now());
    std::lock_guard const lock(mutex_);
    for (Subscriber& subscriber : subscribers_) {
        auto const stream = subscriber.stream.lock();
        if (!stream) continue;
        if (change.complete || !subscriber.has_status)
            stream->send("status", answer.body);
        else if (!change.patch.empty())
            stream->send("status-patch", change.patch);
        subscriber.has_status = true;
    }
    return true;
}

// Always returns false.
bool LiveFeed::report_failure(Answer const& answer) {
    if (answer.status == 401) return false;  // The session has just ended, which says nothing about the daemon.
    changes_ = {};
    broadcast("daemon",
              json::serialize(json::object{{"reachable", false}, {"error", text_member(parse_json(answer.body), "error")}}));
    return false;
}

}  // namespace clusterd::console
