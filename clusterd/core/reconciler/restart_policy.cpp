#include "clusterd/core/reconciler/restart_policy.hpp"

#include <algorithm>

namespace clusterd {
namespace {

constexpr Duration repeated_failures_logged_every = std::chrono::minutes(15);

}  // namespace

void RestartPolicy::restart(Instant now, RestartSpec const& spec) {
    restarts_.push_back(now);
    start_after_ = now + spec.delay;
}

bool RestartPolicy::give_up(Now now, ResourceSpec const& spec) {
    bool const repeated = backoff_ == spec.retry_at_most && now.mono - gave_up_at_ < 4 * backoff_ &&
                          now.mono - logged_at_ < repeated_failures_logged_every;
    gave_up_at_ = now.mono;
    backoff_ = backoff_ == Duration{0} ? spec.retry_after : std::min(2 * backoff_, spec.retry_at_most);
    retry_ = Retry{now.mono + backoff_, now.wall_ms + to_ms(backoff_)};
    if (!repeated) logged_at_ = now.mono;
    return !repeated;
}

bool RestartPolicy::retry() {
    retry_.reset();
    return logged_at_ == gave_up_at_;
}

void RestartPolicy::cancel_retry() {
    retry_.reset();
    backoff_ = Duration{0};
}

void RestartPolicy::forgive() {
    cancel_retry();
    restarts_.clear();
    start_after_ = long_ago;
}

void RestartPolicy::expire(Instant now, RestartSpec const& spec, bool online) {
    while (!restarts_.empty() && now - restarts_.front() >= spec.period) restarts_.erase(restarts_.begin());
    if (online && now - online_since_ >= spec.period) backoff_ = Duration{0};
}

void RestartPolicy::assume_used(Instant now, int restarts) {
    restarts_.assign(static_cast<std::size_t>(std::max(restarts, 0)), now);
}

int RestartPolicy::used_at(Instant now, RestartSpec const& spec) const {
    return static_cast<int>(std::ranges::count_if(restarts_, [&](Instant restarted) { return now - restarted < spec.period; }));
}

Instant RestartPolicy::next_expiry(Instant now, RestartSpec const& spec, bool online) const {
    Instant next = forever;
    auto const consider = [&](Instant began) {
        if (began + spec.period > now) next = std::min(next, began + spec.period);
    };
    if (!restarts_.empty()) consider(restarts_.front());
    if (online && backoff_ != Duration{0}) consider(online_since_);
    return next;
}

BrokenInvariant RestartPolicy::broken_invariant() const {
    CLUSTERD_INVARIANT(std::ranges::is_sorted(restarts_));
    CLUSTERD_INVARIANT(logged_at_ <= gave_up_at_);
    CLUSTERD_INVARIANT(!retry_ || retry_->at >= gave_up_at_);
    return nullptr;
}

}  // namespace clusterd
