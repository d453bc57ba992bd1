#include "resources/commands/unit_patience.hpp"

#include "clusterd/core/model/spec.hpp"
#include "clusterd/core/model/text.hpp"
#include "clusterd/platform/os/clock.hpp"
#include "clusterd/platform/os/unit_files.hpp"

#include <fmt/format.h>

#include <set>
#include <thread>
#include <utility>

namespace clusterd {

bool UnitPatience::lasts(SystemdManager& bus, UnitState const& state) {
    constexpr Duration least_work_in_slice = slice / 200;
    bool const starts = state.active == "activating";
    if ((!starts && state.active != "deactivating") || state.awaits_restart()) return false;
    if (bus.has_time_limit(state.id, starts)) return true;
    Duration const worked = time_at_work(cgroups_of_resource(resource_, guard_));
    auto const before = std::exchange(worked_, worked);
    return !before || std::chrono::abs(worked - *before) >= least_work_in_slice;
}

bool UnitPatience::has_run_out(SystemdManager& bus, UnitState const& state, bool is_restarting) {
    Instant const now = boot_now();
    if (!is_restarting || state.awaits_restart() || state.ended()) {
        next_look_ = forever;
        worked_.reset();
    } else if (next_look_ == forever) {
        next_look_ = now + ResourceSpec().offline_timeout;
    } else if (now >= next_look_) {
        next_look_ = now + slice;
        bool const follows_failure = state.active == "deactivating" && !state.job;
        return follows_failure || !lasts(bus, state);
    }
    return false;
}

std::optional<bool> UnitPatience::progress(UnitState const& state, bool is_restarting) {
    bool const starts = is_restarting && state.active == "activating" && !state.awaits_restart();
    if (!starts) meter_.restart();
    bool const works = starts && meter_.sample() == Activity::works;
    return std::exchange(works_, works) || works ? std::optional(works) : std::nullopt;
}

std::string least_timeout_lines(SystemdManager& bus, UnitState const& state, std::string const& own_file) {
    if (state.type.empty()) return {};
    std::set<std::string> keys;
    for (std::string const& file : bus.files_of(state.id)) {
        std::string const text = file == own_file ? "" : unit_files::read_text(file);
        for (std::string_view const line : split_lines(text)) keys.emplace(trim(line.substr(0, line.find('='))));
    }
    if (state.type == "oneshot") keys.emplace("TimeoutStartSec");  // It has no limit by default.
    Duration const least = ResourceSpec().online_timeout;
    std::string lines;
    for (std::string const name : {"TimeoutStart", "TimeoutStop"})
        if (!keys.contains("TimeoutSec") && !keys.contains(name + "Sec") && bus.default_is_below(name, least))
            lines += fmt::format("{}Sec={}ms\n", name, to_ms(least));
    return lines;
}

Result<UnitState> await_own_restart(SystemdManager& bus, UnitState const& failed, Instant until) {
    for (;; std::this_thread::sleep_for(std::chrono::milliseconds(50))) {
        auto state = bus.state(failed.id);
        if (!state || state->runs() || (state->ended() && !state->job) || ms_left(until) == 0 ||
            (state->awaits_restart() && state->own_restarts > failed.own_restarts))
            return state;
    }
}

}  // namespace clusterd
