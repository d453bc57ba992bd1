#include "resources/commands/manual_stop.hpp"

#include "clusterd/platform/os/own_stops.hpp"
#include "clusterd/platform/os/unit_files.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <set>

namespace clusterd {
namespace {

constexpr int longest_chain_of_stops = 4;
constexpr char const* hold_companion_prefix = "clusterd-hold-";

bool is_going_down(UnitState const& state) {
    return state.ended() || state.job_type == "stop" || state.active == "deactivating";
}

Result<UnitState> state_unless_slice(SystemdManager& bus, std::string const& unit) {
    return unit.ends_with(".slice") ? Result<UnitState>(Error{""}) : bus.state(unit);
}

std::set<std::string> companions_that_stop_with(SystemdManager& bus, std::string const& unit) {
    std::set<std::string> reached{unit}, companions;
    for (std::vector<std::string> open{unit}; !open.empty();) {
        std::string const stopped = std::move(open.back());
        open.pop_back();
        for (char const* const relation : {"BoundBy", "PropagatesStopTo", "RequiredBy", "RequisiteOf", "ConsistsOf"})
            for (std::string const& other : bus.related(stopped, relation))
                if (other.starts_with(hold_companion_prefix))
                    companions.insert(other);
                else if (reached.insert(other).second)
                    open.push_back(other);
    }
    return companions;
}

}  // namespace

ManualStop::ManualStop(std::string const& resource, UnitCondition const& condition)
    : companion_(hold_companion_prefix + resource + ".target"), condition_(condition) {}

Result<bool> ManualStop::install(std::string const& id) const {
    auto const path = unit_files::unit_directories().back() / companion_;
    std::string const text = fmt::format(
        "# Written by clusterd.\n[Unit]\nDescription=clusterd's watch for 'systemctl stop' of {0}\nDefaultDependencies=no\n"
        "IgnoreOnIsolate=yes\nStartLimitIntervalSec=0\nPartOf={0}\n",
        id);
    if (unit_files::read_text(path) == text) return false;
    if (unit_files::replace_text(path, text)) return true;
    return Error{path.string() + " cannot be written. Without it, 'systemctl stop' would count as a failure"};
}

bool ManualStop::uninstall() const {
    std::error_code error;
    return std::filesystem::remove(unit_files::unit_directories().back() / companion_, error);
}

void ManualStop::arm(SystemdManager& bus) const {
    (void)bus.start(companion_, "ignore-dependencies");
}

// The order of the questions matters: a stop job that has ended the companion shows in the unit's later state.
void ManualStop::arm_for_running(SystemdManager& bus, std::string const& unit) const {
    if (auto const companion = bus.state(companion_); companion && !companion->ended()) return;
    if (auto const state = bus.state(unit); state && state->runs() && !state->job) arm(bus);
}

void ManualStop::show_in_wrapper(SystemdManager& bus, std::string const& unit, bool runs) {
    std::string const wrapper = unit.substr(0, unit.find('@')) + ".service";
    if (unit.find('@') == std::string::npos || std::ranges::count(bus.related(unit, "PartOf"), wrapper) == 0) return;
    auto const is_running = [&bus](std::string const& part) {
        auto const state = bus.state(part);
        return state && state->runs();
    };
    auto const state = bus.state(wrapper);
    if (state && state->type == "oneshot" && !state->job &&
        (runs || std::ranges::none_of(bus.related(wrapper, "ConsistsOf"), is_running)))
        bus.order_alone(wrapper, runs);
}

// The unit may run again before the other unit's driver looks, so its state is no evidence then.
Result<Done> ManualStop::stop(SystemdManager& bus, std::string const& unit, int signal) const {
    for (std::string const& companion : companions_that_stop_with(bus, unit)) {
        if (companion == companion_) continue;
        if (auto const state = bus.state(companion); state && state->runs())
            OwnStops(condition_.markers().parent_path(), companion).note(bus);
    }
    return bus.stop(unit, signal);
}

bool ManualStop::was_ordered(SystemdManager& bus, UnitState const& state) const {
    if (state.job || !state.ended()) return state.job_type == "stop";
    auto const companion = bus.state(companion_);
    if (!companion || companion->load != "loaded" || !companion->ended() || companion->job) return false;
    auto const again = bus.state(state.id);  // Another job may have begun between the two questions.
    return again && again->job_type != "restart";
}

bool ManualStop::is_deliberate(SystemdManager& bus, UnitState const& state) const {
    if (OwnStops(condition_.markers().parent_path(), companion_).has_ended_last_run(bus)) return false;
    return !bus.machine_is_stopping() && !has_spread(bus, state.id, longest_chain_of_stops);
}

// With the first two relations, any end of the other unit stops this one. With the others only a stop job does, and the cluster
// gives such a job to a unit that has failed.
bool ManualStop::has_spread(SystemdManager& bus, std::string const& unit, int depth) const {
    std::vector<std::pair<std::string, int>> open{{unit, depth}};
    while (!open.empty()) {
        auto const [stopped, left] = open.back();
        open.pop_back();
        for (std::string_view const relation : {"BindsTo", "StopPropagatedFrom", "Requires", "Requisite", "PartOf"})
            for (std::string const& other : bus.related(stopped, relation.data())) {
                auto const state = state_unless_slice(bus, other);
                if (!state || !is_going_down(*state) || condition_.is_held(other)) continue;
                bool const follows_any_end = relation == "BindsTo" || relation == "StopPropagatedFrom";
                if (condition_.is_withdrawn(other) || (follows_any_end && state->job_type != "stop")) return true;
                if (left > 1) open.emplace_back(other, left - 1);
            }
    }
    return false;
}

char const* ManualStop::start_mode(SystemdManager& bus, std::string const& unit) const {
    if (!condition_.any_is_held()) return "replace";
    for (char const* const relation : {"Wants", "Requires", "BindsTo"})
        for (std::string const& other : bus.related(unit, relation))
            if (would_end_hold(bus, other)) return "ignore-requirements";
    return "replace";
}

bool ManualStop::would_end_hold(SystemdManager& bus, std::string const& unit) const {
    auto const is_held = [this](std::string const& other) { return condition_.is_held(other); };
    return is_held(unit) || std::ranges::any_of(bus.related(unit, "ConsistsOf"), is_held);
}

Result<Done> ManualStop::start_requirements(SystemdManager& bus, std::string const& unit) const {
    for (std::string_view const relation : {"Requires", "BindsTo", "Wants"})
        for (std::string const& other : bus.related(unit, relation.data())) {
            if (other.starts_with(hold_companion_prefix) || would_end_hold(bus, other)) continue;
            if (auto const state = state_unless_slice(bus, other); !state || state->runs()) continue;
            if (auto started = bus.start(other, start_mode(bus, other)); !started && relation != "Wants") return started;
        }
    return Done{};
}

}  // namespace clusterd
