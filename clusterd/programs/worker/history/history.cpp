#include "clusterd/programs/worker/history/history.hpp"

#include "clusterd/diagnosis/event_kinds.hpp"
#include "clusterd/programs/worker/history/grounds.hpp"
#include "clusterd/wire/json_builder.hpp"

#include <algorithm>
#include <charconv>

namespace clusterd {

namespace {
constexpr std::size_t events_kept = 5000, failovers_kept = 500;
constexpr std::uint64_t file_bytes = 8U << 20;
constexpr std::string_view first_answer = "first answer";
}  // namespace

History::History(std::string node, std::string const& state_dir, StateStore& store, Log log)
    : node_(std::move(node)),
      store_(store),
      log_(std::move(log)),
      event_file_(std::make_shared<Journal>(state_dir + "/events.jsonl", file_bytes)),
      failover_file_(std::make_shared<Journal>(state_dir + "/failovers.jsonl", file_bytes)) {
    for (auto const& line : event_file_->tail(events_kept)) {
        auto parsed = parse_events(JsonObject{{"events", JsonArray{JsonValue::encoded(line)}}}.text());
        if (!parsed || parsed->size() != 1) continue;
        last_event_ = std::max(last_event_, number_of(parsed->front().id));
        events_.push_back(parsed->front());
    }
    for (auto const& line : failover_file_->tail(failovers_kept)) {
        auto parsed = parse_failover(line);
        if (!parsed) continue;
        last_failover_ = std::max(last_failover_, number_of(parsed->id));
        auto const known = std::find_if(failovers_.rbegin(), failovers_.rend(), [&](auto const& f) { return f.id == parsed->id; });
        if (known != failovers_.rend()) *known = *parsed;  // written again once clients had an answer, or with another outcome
        else failovers_.push_back(*parsed);
    }
}

// 0: not one of this node's.
std::uint64_t History::number_of(std::string const& id) const {
    auto const dash = id.rfind('-');
    if (dash == std::string::npos) return 0;
    std::string_view owner(id.data(), dash);
    if (owner.starts_with("F-")) owner.remove_prefix(2);
    if (owner != node_) return 0;
    std::uint64_t n = 0;
    std::from_chars(id.data() + dash + 1, id.data() + id.size(), n);
    return n;
}

EventRecord History::add(Now now, effect::RecordEvent const& e, std::string const& code) {
    EventRecord r{node_ + "-" + std::to_string(++last_event_), now.wall_ms, node_, std::string(spell(e.severity)), e.group, e.resource, e.message,
                  std::string(info_of(e.kind).name), e.evidence, code.empty() ? reason_name(e.code) : code, e.links};
    r.links.led_by = events_behind(e, events_);
    log_.write(r);
    keep(r);
    return r;
}

FailoverRecord History::add(FailoverRecord r) {
    auto const known = std::find_if(failovers_.rbegin(), failovers_.rend(), [&](auto const& k) { return k.start_wall_ms == r.start_wall_ms && k.decision == r.decision && k.group == r.group; });
    if (r.decision.exists() && known != failovers_.rend()) {
        r.id = known->id;
        *known = r;
        write(failover_file_, failover_json(r));
        return r;
    }
    r.id = "F-" + node_ + "-" + std::to_string(++last_failover_);
    keep(r);
    return r;
}

bool History::take(EventRecord const& e) {
    // A node that lost its last events gives their numbers anew.
    auto const known = std::find_if(events_.rbegin(), events_.rend(), [&](auto const& k) { return k.time_ms == e.time_ms && k.id == e.id; });
    if (known == events_.rend()) return keep(e), true;
    if (e.links.decision.exists()) known->links = e.links;  // An older version may have stored the event without its links.
    return false;
}

bool History::take(FailoverRecord const& f) {
    auto const known = std::find_if(failovers_.begin(), failovers_.end(), [&](auto const& k) { return k.start_wall_ms == f.start_wall_ms && k.id == f.id; });
    if (known == failovers_.end()) return keep(f), true;
    if (f.outcome == MoveOutcome::unknown || f.outcome == known->outcome) return false;
    *known = f;
    write(failover_file_, failover_json(f));
    return true;
}

void History::answered(ClientAnswer const& answer) {
    auto const f = std::find_if(failovers_.rbegin(), failovers_.rend(), [&](auto const& k) { return k.id == answer.failover; });
    if (f == failovers_.rend() || f->client_ms >= 0 || !f->may_have_succeeded()) return;
    f->client_ms = answer.without_ms;
    if (f->phases.empty() || f->phases.back().name != first_answer) f->phases.push_back({std::string(first_answer), answer.first_ms});
    write(failover_file_, failover_json(*f));
}

void History::add_resets(std::string const& failover, std::int64_t connections) {
    auto const f = std::find_if(failovers_.rbegin(), failovers_.rend(), [&](auto const& k) { return k.id == failover; });
    if (f == failovers_.rend() || connections <= 0 || connections > INT64_MAX - f->reset_connections) return;
    f->reset_connections += connections;
    write(failover_file_, failover_json(*f));
}

std::string History::departure_since(std::uint64_t mark, std::string const& group) const {
    auto const newer = static_cast<std::ptrdiff_t>(std::min<std::uint64_t>(failovers_added_ - mark, failovers_.size()));
    auto const f = std::find_if(failovers_.end() - newer, failovers_.end(), [&](auto const& k) { return k.group == group && k.from == node_; });
    return f == failovers_.end() ? "" : f->id;
}

void History::keep(EventRecord const& e) {
    events_.push_back(e);
    if (events_.size() > events_kept) events_.pop_front();
    write(event_file_, event_json(e));
}

void History::keep(FailoverRecord const& f) {
    ++failovers_added_;
    failovers_.push_back(f);
    if (failovers_.size() > failovers_kept) failovers_.pop_front();
    write(failover_file_, failover_json(f));
}

void History::write(std::shared_ptr<Journal> file, std::string line) {
    store_.run([writing = writing_, file = std::move(file), line = std::move(line)] {
        auto const written = file->append(line);
        std::lock_guard const guard(writing->mutex);
        writing->error = written ? "" : written.error();
    });
}

std::string History::last_error() const {
    std::lock_guard const guard(writing_->mutex);
    return writing_->error;
}

std::vector<EventRecord> History::events(std::string const& after_id, std::size_t limit) const {
    auto from = events_.begin();
    if (!after_id.empty()) {
        auto const known = std::find_if(events_.rbegin(), events_.rend(), [&](auto const& e) { return e.id == after_id; });
        if (known != events_.rend()) from = known.base();
        auto const left = static_cast<std::size_t>(events_.end() - from);
        return {from, from + static_cast<std::ptrdiff_t>(std::min(left, limit))};
    }
    if (events_.size() > limit) from = events_.end() - static_cast<std::ptrdiff_t>(limit);
    return {from, events_.end()};
}

std::vector<FailoverRecord> History::failovers() const { return {failovers_.begin(), failovers_.end()}; }

namespace {
// The newest of those that `mine` holds for, oldest first.
template <class Record, class Mine>
std::vector<Record> newest_of(std::deque<Record> const& all, std::size_t limit, Mine const& mine) {
    std::vector<Record> own;
    for (auto it = all.rbegin(); it != all.rend() && own.size() < limit; ++it)
        if (mine(*it)) own.push_back(*it);
    std::reverse(own.begin(), own.end());
    return own;
}
}  // namespace

History::ByResource History::by_resource(EventKind kind, std::string const& node) const {
    ByResource found;
    std::string_view const name = info_of(kind).name;
    for (auto const& e : events_)
        if (e.kind == name && e.node == node) found[e.resource].push_back(&e);
    return found;
}

EventRecord const* History::newest_error(EventKind kind, std::int64_t since_ms) const {
    auto const found = std::find_if(events_.rbegin(), events_.rend(), [&, name = info_of(kind).name](EventRecord const& e) {
        return e.time_ms >= since_ms && e.kind == name && e.severity == "error";
    });
    return found == events_.rend() ? nullptr : &*found;
}

std::int64_t History::stopped_at(std::string const& node) const {
    std::string_view const stopping = info_of(EventKind::node_stopping).name;
    std::string_view const seeking = info_of(EventKind::seeking).name;  // The first event of every start.
    std::string_view const joined = info_of(EventKind::joined).name;
    for (auto it = events_.rbegin(); it != events_.rend(); ++it) {
        if (it->node != node) continue;
        if (it->kind == stopping) return it->time_ms;
        if (it->kind == seeking || it->kind == joined) break;
    }
    return 0;
}

std::vector<EventRecord> History::own_events(std::size_t limit) const {
    return newest_of(events_, limit, [this](auto const& e) { return e.node == node_; });
}

std::vector<FailoverRecord> History::own_failovers(std::size_t limit) const {
    return newest_of(failovers_, limit, [this](auto const& f) { return number_of(f.id) != 0; });
}

}  // namespace clusterd
