#include "resources/replication/replay_meter.hpp"

#include "clusterd/core/model/copy_backlog.hpp"
#include "clusterd/core/model/copy_upkeep.hpp"

#include <algorithm>

namespace clusterd {
namespace {

constexpr std::size_t most_replay_samples = 3600;
constexpr std::uint64_t least_measured_replay = 1U << 20U;
constexpr std::uint64_t long_replay_ms = 5000;

}  // namespace

// Only a replay that has had work all the time shows its speed. A promotion ends whatever blocks or delays the replay.
void ReplayMeter::measure_speed(Instant now, std::uint64_t replayed) {
    bool const was_busy = !waiting_.empty() && replayed >= replayed_.offset + least_measured_replay;
    seconds_of_progress_ = was_busy ? seconds_of_progress_ + 1 : 0;
    if (seconds_of_progress_ < 2) return;
    bytes_per_ms_ = 1 + (replayed - replayed_.offset) / static_cast<std::uint64_t>(to_ms(now - replayed_.time));
}

void ReplayMeter::observe(Instant now, std::uint64_t received, std::uint64_t replayed, CopyProperties& attributes) {
    while (!waiting_.empty() && waiting_.front().offset <= replayed) waiting_.pop_front();
    if (received <= replayed) waiting_.clear();
    if (waiting_.empty()) shown_.clear();
    if (now >= replayed_.time + std::chrono::seconds(1)) {
        measure_speed(now, replayed);
        replayed_ = {now, replayed};
        if (!waiting_.empty())
            shown_ = {{replay_bytes_key, std::to_string(received - replayed)},
                      {replay_ms_key, std::to_string((received - replayed) / bytes_per_ms_)},
                      {replay_lag_ms_key, std::to_string(to_ms(now - waiting_.front().time))}};
        if (seconds_of_progress_ != 0 && copy_number(shown_, replay_ms_key) > long_replay_ms) shown_[copy_applying_key] = "1";
        if (received > (waiting_.empty() ? replayed : waiting_.back().offset)) {
            if (waiting_.size() < most_replay_samples) waiting_.push_back({now});
            waiting_.back().offset = received;
        }
    }
    attributes.insert(shown_.begin(), shown_.end());
}

}  // namespace clusterd
