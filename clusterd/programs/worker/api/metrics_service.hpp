// Serves the metrics: to the API, and on the TCP port of <metrics>. If the port cannot be opened, the node keeps running and tries
// again every minute.
#pragma once

#include "clusterd/adapters/metrics/server.hpp"
#include "clusterd/programs/worker/api/metrics_page.hpp"
#include "clusterd/programs/worker/history/event_recorder.hpp"
#include "config/telling.hpp"

#include <functional>
#include <memory>
#include <string>

namespace clusterd {

class MetricsService {
public:
    struct Callbacks {
        std::function<metrics::Snapshot()> snapshot;
        std::function<void()> text_ready;
    };
    MetricsService(Loop& loop, EventRecorder& recorder, Callbacks callbacks);

    void configure(MetricsSpec const& wanted);
    void start();  // The port stays closed until this call.
    // Null if the text is being written. `text_ready` is then called when it is complete.
    MetricsPage::Text text();
    std::string const& problem() const { return problem_; }  // Why the port is not open, or empty.

private:
    enum class Port { not_started, off, open, failed };
    Port open_port();
    void retry_port();

    Loop& loop_;
    EventRecorder& recorder_;
    std::function<void()> text_ready_;
    MetricsSpec wanted_;
    Port port_ = Port::not_started;
    std::string problem_;
    MetricsPage page_;
    std::unique_ptr<metrics::Server> server_;
    Loop::HandlePtr retry_;
};

}  // namespace clusterd
