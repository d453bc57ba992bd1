// The state that the reconciler keeps for a resource that waits for a precondition, is repaired in place, or is starting.
#pragma once

#include "clusterd/core/model/spec.hpp"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace clusterd {

inline constexpr Duration recheck_when_urgent = std::chrono::milliseconds(200);
inline constexpr Duration recheck_on_standby = std::chrono::seconds(1);

// What follows from a fault of the storage below a resource's data (copies/storage_health.hpp). The flags apply to its whole group.
struct StorageTrouble {
    std::string obstacle = {};
    bool excuses_checks = false, holds_starts = false, hurries_stops = false;
    bool operator==(StorageTrouble const&) const = default;
};

// See reconciler_waiting.cpp.
struct Waiting {
    std::string obstacle;  // From the driver's last response.
    std::string network;   // Names a <network> of this resource that is down on this node.
    std::string cut_off;   // Says that clients cannot reach this address on this node.
    // The obstacle was met while everything that the resource depends on was online. Otherwise it may only mean that a dependency
    // has not been started, as with a device that appears when its volume group is activated.
    bool confirmed = false;
    bool holds_start = false;  // A start was refused, and the next one waits until the obstacle is gone.
    bool on_peer = false;      // The peer reports this resource as blocked.
    bool standby = false;      // The other node owns the group.
    bool rechecking = false;   // The probe in progress only asks for the obstacle.
    bool outdated = false;     // The obstacle may have changed since the driver was last asked.
    bool logged = false;       // An event has reported the wait.
    Instant checked = long_ago;
};

inline constexpr std::size_t repairs_allowed = 10;
inline constexpr Duration repair_window = std::chrono::minutes(1);
inline constexpr int repair_attempts = 3;
inline constexpr Duration repair_retry_delay = std::chrono::milliseconds(100);

// See reconciler_repair.cpp.
struct Repair {
    std::string cause;  // Not empty while the resource is missing. It still counts as online, so that its dependents keep running.
    Instant due = long_ago;
    int failed_attempts = 0;
    bool follows_thaw = false;    // The emergency stop has removed it, so its return is no news.
    std::vector<Instant> recent;  // Within repair_window.

    bool pending() const { return !cause.empty(); }
};

// See reconciler_thaw.cpp. A resource is `thawed` until a probe has found its state.
enum class Freeze : std::uint8_t { none, frozen, thawed };

// The time after a start in which the failures of one health check are ignored.
//
// If the check itself has caused a restart, the cause may lie in the node, and the full period would delay the failover for
// minutes. That one restart therefore gets three times as long as the previous start needed. The start after a crash always gets
// the full period, because a database may have to recover first.
class StartPeriod {
public:
    void begin(Instant now, HealthSpec const& check) {
        Duration length = check.start_period;
        if (std::exchange(caused_restart_, false) && check.start_period_adapts && needed_)
            length = std::min(length, std::max(shortest, 3 * *needed_));
        began_ = now;
        until_ = length == Duration{0} ? long_ago : now + length;
        needed_.reset();
    }
    void passed(Instant now) {
        if (std::exchange(until_, long_ago) != long_ago) needed_ = now - began_;
        ran_out_ = false;
    }
    // Returns whether the previous start period ran out too. The restart in between may have left its window by now.
    bool ran_out_again() { return std::exchange(ran_out_, true); }
    void caused_restart() { caused_restart_ = true; }

    bool lasts(Instant now) const { return now < until_; }
    bool never_passed() const { return until_ != long_ago; }
    Instant end() const { return until_; }

private:
    static constexpr Duration shortest = std::chrono::seconds(10);

    Instant began_ = long_ago, until_ = long_ago;
    std::optional<Duration> needed_;  // By the last start, until the check passed.
    bool caused_restart_ = false, ran_out_ = false;
};

}  // namespace clusterd
