#include "resources/commands/failed_change.hpp"

#include "clusterd/platform/machine/packages/package_manager.hpp"
#include "clusterd/platform/os/clock.hpp"

#include <algorithm>
#include <csignal>
#include <utility>

namespace clusterd {
namespace {

constexpr Duration shortest_good_run = std::chrono::minutes(1), time_to_trust_a_correction = std::chrono::seconds(3);
constexpr Duration time_for_correction = std::chrono::hours(1), longest_retry_pause = std::chrono::seconds(30);

// A link at the top of the data chooses a release. Data below /etc is settings, which a server that keeps crashing may have
// rewritten itself. The rest of the data changes all the time.
std::string change_by_a_person(UnitRules const& rules, bool has_crashed, os::WallTime first, os::WallTime last) {
    std::vector<std::string> paths = rules.tested_files;
    for (std::string const& directory : rules.data) {
        if (!has_crashed && directory.starts_with("/etc/")) paths.push_back(directory);
        for (auto const& entry : unit_files::entries_of_directory(directory))
            if (std::error_code error; std::filesystem::is_symlink(entry, error)) paths.push_back(entry);
    }
    std::string const path = os::path_changed_between(paths, first, last);
    return path.empty() && os::time_of_change(machine::package_manager().traits.database) > first ? "packages" : path;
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
        complaint_.clear();
    }
    see(state, false);
}

void FailedChange::stopped(bool is_planned) {
    see({}, true);
    std::lock_guard const lock(mutex_);
    if (good_ && !is_planned && !good_->crashed) good_->crashed = std::chrono::system_clock::now();
    forgotten_at_ = std::min(forgotten_at_, boot_now() + longest_retry_pause);
}

void FailedChange::see(UnitState const& state, bool is_held) {
    std::lock_guard const lock(mutex_);
    os::WallTime const now = std::chrono::system_clock::now();
    if (present_ && now - present_->since >= shortest_good_run) good_ = present_;
    if (!state.runs() || std::exchange(present_start_, state.started) != state.started) present_.reset();
    if (state.runs() && !present_) present_ = GoodRun{state.ordered, now};
    if (!good_) good_ = present_;
    bool const is_corrected = present_ && now - present_->since >= time_to_trust_a_correction;
    bool const has_expired = !complaint_.empty() && complaint_since_ < boot_now() - time_for_correction;
    if (has_expired) good_.reset();
    if (is_held || is_corrected || has_expired) complaint_.clear();
}

bool FailedChange::may_explain(UnitState const& state) {
    std::lock_guard const lock(mutex_);
    if (!rules_ || !good_ || forgotten_at_ < boot_now() || !complaint_.empty()) return false;
    bool const was_killed = state.main_code == CLD_KILLED && state.main_status == SIGKILL && state.result != "exit-code";
    if (!was_killed && (good_->crashed || state.ordered != good_->order)) return true;
    good_->crashed = std::chrono::system_clock::now();
    return false;
}

bool FailedChange::explains(UnitState const& state, std::string const& how) {
    if (!may_explain(state)) return !complaint().empty();
    std::unique_lock lock(mutex_);
    GoodRun const good = good_.value_or(GoodRun());
    UnitRules const rules = rules_.value_or(UnitRules());
    lock.unlock();
    // What the failed start has written itself is no cause.
    os::WallTime const first = std::max<os::WallTime>(good.since, std::chrono::system_clock::now() - time_for_correction);
    os::WallTime const last = std::max(os::WallTime(std::chrono::microseconds(state.ordered)), good.crashed.value_or(first));
    std::string changed = os::path_changed_between(rules.files, first, last);
    if (changed.empty())
        changed = change_by_a_person(rules, good.crashed.has_value(), std::max(first, good.crashed.value_or(first)), last);
    if (changed.empty()) return false;
    lock.lock();
    complaint_ = how + ", after a change of " + changed;
    complaint_since_ = boot_now();
    retry_at_ = complaint_since_ + time_to_trust_a_correction;
    forgotten_at_ = forever;
    return true;
}

std::string FailedChange::complaint() const {
    std::lock_guard const lock(mutex_);
    return complaint_;
}

bool FailedChange::retry_is_due() {
    std::lock_guard const lock(mutex_);
    if (boot_now() < retry_at_) return false;
    retry_at_ = boot_now() + longest_retry_pause;
    return true;
}

}  // namespace clusterd
