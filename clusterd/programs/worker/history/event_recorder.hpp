// Records this node's events and failovers, and passes each to the history, the metrics, the alerts, the API and the peer.
#pragma once

#include "clusterd/adapters/metrics/counts.hpp"
#include "clusterd/programs/worker/history/alerts.hpp"
#include "clusterd/programs/worker/history/history.hpp"
#include "clusterd/programs/worker/options.hpp"
#include "clusterd/programs/worker/peer/peer_messages.hpp"

#include <functional>
#include <string>

namespace clusterd {

class EventRecorder {
public:
    struct Callbacks {
        std::function<void(EventRecord const&)> recorded;  // Also called for the peer's events.
        std::function<void(FailoverRecord const&)> failover_received = [](FailoverRecord const&) {};
        std::function<void(host::Alert const&)> send_alert;
        std::function<void(std::uint64_t ticket)> alert_hangs;
    };
    EventRecorder(Loop& loop, std::string node, WorkerOptions const& options, StateStore& store, metrics::Counts& counts,
                  PeerMessages const& peer, Callbacks callbacks);

    void record(effect::RecordEvent const& event);
    void record(Severity severity, EventKind kind, Reason const& reason) { record(record_of(severity, kind, reason)); }
    // For an adapter that reports only a text. The event has no code.
    void record(Severity severity, EventKind kind, std::string const& text) { record({severity, "", "", text, kind}); }
    // Returns the record with its id, or nothing if the peer has sent it before.
    std::optional<FailoverRecord> record(effect::RecordFailover const& failover);
    void record(ClientAnswer const& answer);
    void record_resets(std::string const& failover, std::int64_t connections) { history_.add_resets(failover, connections); }
    // `code` is the finding's. The receivers that ask for `audience` or less are alerted, whatever the event's own severity.
    // It sends no mail, because one mail covers several problems.
    EventRecord record_problem(effect::RecordEvent const& event, std::string const& code, Severity audience);
    void mail(EventRecord const& event, Severity audience) { alerts_.tell(event, audience, Alerts::Route::mail); }
    void test_alerts(std::string const& user, std::function<void(AlertTest const&)> done);

    void take_peer_event(std::string const& json);
    void take_peer_client_answer(std::string const& line);
    // Sends the newest records again, because the peer may have missed them.
    void send_own_history() const;

    History const& history() const { return history_; }
    Alerts& alerts() { return alerts_; }
    Alerts const& alerts() const { return alerts_; }

private:
    void send(FailoverRecord const& failover) const;

    EventRecord keep_and_share(effect::RecordEvent const& event, std::string const& code);

    Loop& loop_;
    std::string node_;
    metrics::Counts& counts_;
    PeerMessages const& peer_;
    Callbacks callbacks_;
    History history_;
    Alerts alerts_;
};

}  // namespace clusterd
