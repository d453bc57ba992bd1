#include "clusterd/programs/worker/history/event_recorder.hpp"

#include "clusterd/diagnosis/event_kinds.hpp"
#include "clusterd/wire/json_builder.hpp"

#include <utility>

namespace clusterd {
namespace {

constexpr std::size_t events_sent_again = 200;
constexpr std::size_t failovers_sent_again = 50;

Log background_log(Loop& loop, std::string const& format) {
    Log log(format);
    log.in_background(loop);
    return log;
}

}  // namespace

EventRecorder::EventRecorder(Loop& loop, std::string node, WorkerOptions const& options, StateStore& store, metrics::Counts& counts,
                             PeerMessages const& peer, Callbacks callbacks)
    : loop_(loop),
      node_(std::move(node)),
      counts_(counts),
      peer_(peer),
      callbacks_(std::move(callbacks)),
      history_(node_, options.state_dir, store, background_log(loop, options.log_format)),
      alerts_(loop, counts,
              {.send = callbacks_.send_alert,
               .hangs = callbacks_.alert_hangs,
               .note = [this](Severity severity, Reason const& reason) { record(severity, alerts_fail, reason); }}) {}

void EventRecorder::record(effect::RecordEvent const& event) {
    alerts_.tell(keep_and_share(event, {}));
}

EventRecord EventRecorder::record_problem(effect::RecordEvent const& event, std::string const& code, Severity audience) {
    EventRecord recorded = keep_and_share(event, code);
    alerts_.tell(recorded, audience, Alerts::Route::programs);
    return recorded;
}

void EventRecorder::test_alerts(std::string const& user, std::function<void(AlertTest const&)> done) {
    std::string const message = "this is a test alert from " + node_ + ", requested by " + user;
    alerts_.test(keep_and_share({Severity::info, "", "", message, test_alert}, {}), std::move(done));
}

EventRecord EventRecorder::keep_and_share(effect::RecordEvent const& event, std::string const& code) {
    EventRecord recorded = history_.add(loop_.now(), event, code);
    counts_.recorded(event.kind);
    callbacks_.recorded(recorded);
    if (peer_.connected()) peer_.send(PeerMessage::event, event_json(recorded));
    return recorded;
}

std::optional<FailoverRecord> EventRecorder::record(effect::RecordFailover const& failover) {
    if (!failover.mine) return history_.take(failover.record) ? std::optional(failover.record) : std::nullopt;
    std::uint64_t const before = history_.own_failover_count();
    FailoverRecord recorded = history_.add(failover.record);
    bool const arrived = recorded.outcome != MoveOutcome::cancelled && recorded.outcome != MoveOutcome::interrupted;
    if (arrived && history_.own_failover_count() != before) counts_.recorded(recorded);
    if (peer_.connected()) send(recorded);
    return recorded;
}

void EventRecorder::send(FailoverRecord const& failover) const {
    peer_.send(PeerMessage::event, failover_json(failover));
}

void EventRecorder::record(ClientAnswer const& answer) {
    history_.answered(answer);
    for (FailoverRecord const& failover : history_.failovers())
        if (failover.id == answer.failover) counts_.without_answer(failover.group, std::chrono::milliseconds(answer.without_ms));
    peer_.send_line(to_line(answer));
}

void EventRecorder::take_peer_event(std::string const& json) {
    auto const events = parse_events(JsonObject{{"events", JsonArray{JsonValue::encoded(json)}}}.text());
    if (!events) {
        if (auto const failover = parse_failover(json)) callbacks_.failover_received(*failover);
        return;
    }
    for (EventRecord const& event : *events)
        if (event.node != node_ && history_.take(event)) callbacks_.recorded(event);
}

void EventRecorder::take_peer_client_answer(std::string const& line) {
    if (auto const answer = parse_client_answer(line)) history_.answered(*answer);
}

void EventRecorder::send_own_history() const {
    for (EventRecord const& event : history_.own_events(events_sent_again)) peer_.send(PeerMessage::event, event_json(event));
    for (FailoverRecord const& failover : history_.own_failovers(failovers_sent_again)) {
        send(failover);
        if (failover.client_ms < 0) continue;
        peer_.send_line(to_line({failover.id, failover.phases.empty() ? 0 : failover.phases.back().ms, failover.client_ms}));
    }
}

}  // namespace clusterd
