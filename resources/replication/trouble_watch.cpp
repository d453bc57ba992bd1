// See trouble_watch.hpp.
#include "resources/replication/trouble_watch.hpp"

#include "clusterd/core/model/copy_faults.hpp"
#include "clusterd/core/model/copy_trouble.hpp"

#include <algorithm>

namespace clusterd {
namespace {

constexpr Duration obstacle_search_pace = std::chrono::seconds(1);
// During a switchover, or while a password file is being copied, a few attempts fail in a healthy pair.
constexpr Duration hindrance_lasts = std::chrono::seconds(8);
constexpr Duration failed_start_lasts = std::chrono::seconds(10);

}  // namespace

std::string TroubleWatch::hindrance(CopyState const& state) const {
    if (!obstacle_.empty()) return obstacle_;
    if (!join_failure_.empty()) return join_failure_;
    if (!rebuild_failure_.empty()) return "the last rebuild failed: " + rebuild_failure_;
    bool const is_disconnected = state.role == CopyRole::replica && !state.needs_rebuild;
    return is_disconnected || state.cannot_start ? state.message : std::string();
}

void TroubleWatch::remember_failed_start(Instant now, CopyState& state) {
    if (state.cannot_start) {
        failed_start_ = state.message;
        start_failed_at_ = now;
    } else if (state.role != CopyRole::starting || now - start_failed_at_ >= failed_start_lasts) {
        failed_start_.clear();
    }
    if (!failed_start_.empty()) state.attributes[failed_start_key] = failed_start_;
}

bool TroubleWatch::complete(Instant now, CopyState& state) {
    remember_failed_start(now, state);
    bool const was_blocked = !obstacle_.empty();
    bool const stopped = state.role == CopyRole::stopped && !state.foreign_server;
    if (!stopped || now >= next_search_) {
        obstacle_ = stopped ? find_obstacle_() : std::string();
        next_search_ = obstacle_.empty() ? forever : now + obstacle_search_pace;
    }
    if (!obstacle_.empty()) state.attributes[copy_obstacle_key] = obstacle_;
    bool const busy = state.role == CopyRole::rebuilding || state.role == CopyRole::starting;
    if (std::exchange(role_, state.role) == CopyRole::rebuilding) rebuild_failure_ = busy ? "" : state.message;
    bool const unblocked = was_blocked && obstacle_.empty();
    if ((state.streaming && !state.needs_rebuild) || state.role == CopyRole::primary || unblocked) {
        join_failure_.clear();
        rebuild_failure_.clear();
        hindered_since_ = forever;
    } else if (std::string const cause = busy ? "" : hindrance(state); !cause.empty()) {
        hindered_since_ = std::min(hindered_since_, now);
        if (now - hindered_since_ >= hindrance_lasts) state.attributes[copy_hindrance_key] = cause;
    }
    return unblocked;
}

}  // namespace clusterd
