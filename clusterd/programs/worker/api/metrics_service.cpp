#include "clusterd/programs/worker/api/metrics_service.hpp"

#include "clusterd/core/model/catalogue.hpp"
#include "clusterd/diagnosis/event_kinds.hpp"

#include <utility>

namespace clusterd {
namespace {

constexpr Duration metrics_port_retry = std::chrono::minutes(1);

}  // namespace

MetricsService::MetricsService(Loop& loop, EventRecorder& recorder, Callbacks callbacks)
    : loop_(loop), recorder_(recorder), text_ready_(std::move(callbacks.text_ready)), page_(loop, std::move(callbacks.snapshot)) {}

void MetricsService::configure(MetricsSpec const& wanted) {
    bool const changed = std::exchange(wanted_, wanted) != wanted;
    if (port_ == Port::not_started) return;
    if (changed)
        start();
    else if (port_ == Port::failed)
        retry_port();
}

// Only the first failure with these settings is recorded.
void MetricsService::start() {
    port_ = open_port();
    if (port_ == Port::failed) recorder_.record(Severity::warning, metrics_port, reasons::metrics_port_unavailable(problem_));
}

MetricsService::Port MetricsService::open_port() {
    server_.reset();
    retry_.reset();
    problem_.clear();
    if (wanted_.port == 0) return Port::off;
    auto opened = metrics::Server::open(loop_, wanted_.address, wanted_.port,
                                        [this](std::function<void(MetricsPage::Text)> reader) { page_.ask(std::move(reader)); });
    if (opened) {
        server_ = std::move(*opened);
        return Port::open;
    }
    problem_ = opened.error();
    retry_ = loop_.at(loop_.now().mono + metrics_port_retry, [this] { retry_port(); });
    return Port::failed;
}

void MetricsService::retry_port() {
    port_ = open_port();
}

MetricsPage::Text MetricsService::text() {
    if (auto fresh = page_.fresh()) return fresh;
    page_.ask([this](MetricsPage::Text const&) { text_ready_(); });
    return nullptr;
}

}  // namespace clusterd
