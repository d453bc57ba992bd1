#include "resources/commands/failed_change.hpp"

#include "clusterd/platform/machine/packages/package_manager.hpp"
#include "clusterd/platform/os/clock.hpp"

#include <algorithm>
#include <csignal>
#include <utility>

namespace clusterd {
namespace {

constexpr Duration shortest_good_run = std::chrono::minutes(1), time_to_trust_a_correction = std::chrono::seconds(3);
constexpr Duration oldest_change = std::chrono::minutes(15), oldest_upgrade = std::chrono::hours(1);
constexpr Duration longest_retry_pause = std::chrono::seconds(30);

// A link at the top of the data chooses a release, and data below /etc is settings. The rest of the data changes all the time.
std::vector<std::string> paths_of_settings(UnitRules const& rules) {
    std::vector<std::string> paths = rules.tested_files;
    paths.insert(paths.end(), rules.files.begin(), rules.files.end());
    for (std::string const& directory : rules.data) {
        if (directory.starts_with("/etc/")) paths.push_back(directory);
        for (auto const& entry : unit_files::entries_of_directory(directory))
            if (std::error_code error; std::filesystem::is_symlink(entry, error)) paths.push_back(entry);
    }
    return paths;
}

}  // namespace

void FailedChange::configure(std::optional<UnitRules> rules) {
    std::lock_guard const lock(mutex_);
    rules_ = std::move(rules);
}

void FailedChange::started(UnitState const& state) {
    {
        std::lock_guard const lock(mutex_);
        if (std::exchange(forgotten_at_, forever) < boot_now()) good_.reset();
        if (!good_) is_ordered_ = false;
        last_order_ = state.ordered;
        complaint_.clear();
    }
    see(state, false);
}

void FailedChange::stopped(bool is_planned) {
    see({}, true);
    std::lock_guard const lock(mutex_);
    is_ordered_ = is_planned;
    forgotten_at_ = std::min(forgotten_at_, boot_now() + longest_retry_pause);
}

void FailedChange::see(UnitState const& state, bool is_held) {
    std::lock_guard const lock(mutex_);
    os::WallTime const now = std::chrono::system_clock::now();
    if (present_ && now - present_->since >= shortest_good_run) {
        good_ = present_;
        is_ordered_ = false;
    }
    // Restart= looks like a new order in some versions of systemd, but only an order resets the count of restarts.
    bool const is_new_order = state.ordered != 0 && std::exchange(last_order_, state.ordered) != state.ordered;
    if (is_new_order && state.own_restarts <= (state.awaits_restart() ? 1U : 0U)) is_ordered_ = true;
    if (!state.runs() || std::exchange(present_start_, state.started) != state.started) {
        if (present_ && now - present_->since >= time_to_trust_a_correction) begun_ = present_;
        present_.reset();
    }
    if (state.runs() && !present_) present_ = Run{.order = state.ordered, .since = now};
    if (!good_) good_ = present_;
    if (is_held || (present_ && now - present_->since >= time_to_trust_a_correction)) complaint_.clear();
}

bool FailedChange::may_explain(UnitState const& state) {
    std::lock_guard const lock(mutex_);
    if (!rules_ || !good_ || forgotten_at_ < boot_now() || !complaint_.empty()) return false;
    bool const was_killed = state.main_code == CLD_KILLED && state.main_status == SIGKILL && state.result != "exit-code";
    is_ordered_ = is_ordered_ && !was_killed;
    return is_ordered_;
}

bool FailedChange::explains(UnitState const& state, std::string const& how) {
    if (!may_explain(state)) return !complaint().empty();
    std::unique_lock lock(mutex_);
    Run const good = good_.value_or(Run());
    os::WallTime const began = begun_ && begun_->order != state.ordered ? std::max(begun_->since, good.since) : good.since;
    UnitRules const rules = rules_.value_or(UnitRules());
    is_ordered_ = false;
    lock.unlock();
    // What the failed start has written itself is no cause.
    os::WallTime const now = std::chrono::system_clock::now(), ordered{std::chrono::microseconds(state.ordered)};
    std::string const changed =
        os::path_changed_between(paths_of_settings(rules), std::max<os::WallTime>(good.since, now - oldest_change), ordered);
    if (changed.empty()) return false;
    bool const is_upgraded =
        os::time_of_change(machine::package_manager().traits.database) > std::max<os::WallTime>(began, now - oldest_upgrade);
    lock.lock();
    complaint_ = how + ", after a change of " + changed + (is_upgraded ? " and of packages" : "");
    kind_ = is_upgraded ? Intervention::broken_after_upgrade : Intervention::broken;
    retry_at_ = boot_now() + time_to_trust_a_correction;
    forgotten_at_ = forever;
    return true;
}

std::string FailedChange::complaint() const {
    std::lock_guard const lock(mutex_);
    return complaint_;
}

Intervention FailedChange::kind() const {
    std::lock_guard const lock(mutex_);
    return kind_;
}

bool FailedChange::retry_is_due() {
    std::lock_guard const lock(mutex_);
    if (boot_now() < retry_at_) return false;
    retry_at_ = boot_now() + longest_retry_pause;
    return true;
}

}  // namespace clusterd
