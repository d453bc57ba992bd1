// The text of the metrics, written when somebody asks for it: a snapshot on the loop, its text on a thread, since a heartbeat can't wait for
// that. Who asks while one is being written, or right after, gets the same: however many ask, it costs no more than a few a second.
//
// The worker makes one, for the API and for the metrics' own port.
#pragma once

#include "clusterd/adapters/metrics/text.hpp"
#include "clusterd/platform/loop/io_thread.hpp"

#include <functional>
#include <memory>
#include <string>
#include <vector>

namespace clusterd {

class MetricsPage {
public:
    using Text = std::shared_ptr<std::string const>;
    // The loop and all that `take` uses outlive it.
    MetricsPage(Loop& loop, std::function<metrics::Snapshot()> take) : loop_(loop), take_(std::move(take)) {}

    Text fresh() const;                         // null: it is to be asked for
    void ask(std::function<void(Text)> reader);  // told on the loop's thread, never from within this call

private:
    void written(Text text);

    Loop& loop_;
    std::function<metrics::Snapshot()> take_;
    std::vector<std::function<void(Text)>> readers_;
    Text newest_;
    Instant written_at_ = long_ago;
    std::unique_ptr<IoThread> thread_;
};

}  // namespace clusterd
