// See metrics_page.hpp.
#include "clusterd/programs/worker/api/metrics_page.hpp"

#include <pthread.h>
#include <sched.h>

namespace clusterd {

namespace {

constexpr Duration stays_fresh = std::chrono::milliseconds(200);

constexpr std::size_t most_resources = 1000;  // more may take longer than a real-time thread is allowed to (RLIMIT_RTTIME)

// Below the loop, but above all that isn't ours: both take memory from the same place, and who holds that for an instant must not have to wait
// for a busy machine before it can give it back.
void next_to_the_loop(Status const& status) {
    std::size_t resources = 0;
    for (auto const& g : status.groups) resources += g.resources.size();
    sched_param const lowest{.sched_priority = 1};
    sched_param const none{};
    if (resources > most_resources || pthread_setschedparam(pthread_self(), SCHED_RR, &lowest) != 0) (void)pthread_setschedparam(pthread_self(), SCHED_OTHER, &none);
}

}  // namespace

MetricsPage::Text MetricsPage::fresh() const { return loop_.now().mono - written_at_ < stays_fresh ? newest_ : nullptr; }

void MetricsPage::ask(std::function<void(Text)> reader) {
    readers_.push_back(std::move(reader));
    if (readers_.size() > 1) return;  // it is being written
    if (auto text = fresh()) {
        loop_.post([this, text = std::move(text)] { written(text); });
        return;
    }
    if (!thread_) thread_ = std::make_unique<IoThread>("metrics", loop_);
    thread_->run([this, back = thread_->back(), snapshot = std::make_shared<metrics::Snapshot>(take_())]() mutable {
        next_to_the_loop(snapshot->status);
        auto text = std::make_shared<std::string const>(metrics::text_of(*snapshot));
        snapshot.reset();
        back->post([this, text = std::move(text)] {
            written_at_ = loop_.now().mono;
            written(text);
        });
    });
}

void MetricsPage::written(Text text) {
    newest_ = text;
    auto const readers = std::exchange(readers_, {});
    for (auto const& reader : readers) reader(text);
}

}  // namespace clusterd
