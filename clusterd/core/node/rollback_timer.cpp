#include "clusterd/core/node/rollback_timer.hpp"

#include "clusterd/core/model/catalogue.hpp"

#include <algorithm>
#include <utility>

namespace clusterd {
namespace {

constexpr Duration rollback_retry_interval = std::chrono::seconds(5);

}  // namespace

void RollbackTimer::advance(Now now, Decision const* decision, Effects& out) {
    if (!decision || decision->unconfirmed.until_wall_ms == 0) return stop();
    Unconfirmed const& trial = decision->unconfirmed;
    if (config_ != decision->config->hash) {
        config_ = decision->config->hash;
        reported_ = false;
        due_ = now.mono + std::chrono::milliseconds(std::clamp<std::int64_t>(trial.until_wall_ms - now.wall_ms, 0, trial.for_ms));
    }
    if (now.mono < due_) return;
    // The rollback is an ordinary `apply`. It is repeated until it is decided, because maintenance, for example, can block it.
    due_ = now.mono + rollback_retry_interval;
    out.push_back(effect::RevertConfiguration{trial.previous_xml, config_});
    if (std::exchange(reported_, true)) return;
    Reason const reason = reasons::config_not_confirmed(decision->origin.revision);
    out.push_back(record_of(Severity::warning, EventKind::config_reverted, reason));
}

}  // namespace clusterd
