// What the worker tells of its own measurements: `show timing`, the metrics, and the port that <metrics> asks for. See worker.hpp.
#include "clusterd/programs/worker/worker.hpp"

#include "clusterd/wire/event_kinds.hpp"

namespace clusterd {

namespace {

constexpr Duration port_again = std::chrono::minutes(1);

}  // namespace

TimingInfo Worker::timing() {
    TimingInfo t;
    t.timing = node_->spec().timing;
    if (quorum_) {
        auto const l = quorum_->latency();
        if (l.count > 0) t.cycle_p99 = l.p99, t.cycle_max = l.max;
    }
    if (auto const l = store_->sync_latency(); l.count > 0) t.fsync_p99 = l.p99, t.fsync_max = l.max;
    Status const status = node_->status(loop_.now());
    t.worst_margin_ms = status.worst_margin_ms;
    for (auto const& n : status.nodes) t.nodes.push_back({n.name, n.scheduling_delay, n.disk_latency});
    return t;
}

metrics::Snapshot Worker::snapshot() {
    metrics::Snapshot s{.version = CLUSTERD_VERSION, .status = status(), .permit = node_->spec().timing.permit, .counts = counts_, .lacks = {}, .hosts = {}};
    Readinesses const ready = standby_->both();
    if (ready.own) s.lacks[at(self_)] = ready.own->lacks.size();
    if (NodeState const peer = s.status.nodes[at(other(self_))].state; ready.peer && (peer == NodeState::up || peer == NodeState::paused)) s.lacks[at(other(self_))] = ready.peer->lacks.size();
    for (auto const& h : hosts_->states()) s.hosts.push_back({h.name, h.kills, h.ends});
    if (shared_) {
        s.worker_starts = shared_->worker_starts.load();
        s.emergency_stops = shared_->emergency_stops.load();
    }
    return s;
}

std::shared_ptr<std::string const> Worker::metrics() {
    if (auto text = metrics_page_.fresh()) return text;
    metrics_page_.ask([this](MetricsPage::Text const&) {
        if (api_) api_->event_recorded({});
    });
    return nullptr;
}

// A port that can't be had is no reason to run nothing.
void Worker::serve_metrics() {
    MetricsSpec const wanted = telling_.metrics;
    if (metrics_served_ == wanted && metrics_problem_.empty()) return;
    bool const told = metrics_served_ == wanted;
    metrics_served_ = wanted;
    metrics_port_.reset();
    metrics_retry_.reset();
    metrics_problem_.clear();
    if (wanted.port == 0) return;
    auto opened = metrics::Server::open(loop_, wanted.address, wanted.port, [this](std::function<void(MetricsPage::Text)> reader) { metrics_page_.ask(std::move(reader)); });
    if (opened) {
        metrics_port_ = std::move(*opened);
        return;
    }
    metrics_problem_ = opened.error();
    metrics_retry_ = loop_.at(loop_.now().mono + port_again, [this] { serve_metrics(); });
    if (!told) note(metrics_port, Severity::warning, metrics_problem_);
}

}  // namespace clusterd
