// See service.hpp.
#include "resources/commands/service.hpp"

#include "clusterd/core/model/warm.hpp"
#include "clusterd/platform/guard/client.hpp"
#include "clusterd/platform/os/kept_units.hpp"
#include "config/attributes.hpp"
#include "clusterd/platform/os/apparmor_denials.hpp"
#include "clusterd/platform/os/clock.hpp"
#include "clusterd/platform/os/systemd_manager.hpp"
#include "clusterd/platform/os/unit_journal.hpp"
#include "resources/commands/failed_change.hpp"
#include "resources/commands/manual_stop.hpp"
#include "resources/commands/package_reconfiguration.hpp"
#include "resources/commands/pulled_steps.hpp"
#include "resources/commands/triggered_unit.hpp"
#include "resources/commands/unit_condition.hpp"
#include "resources/commands/unit_daemons.hpp"
#include "resources/commands/unit_enablement.hpp"
#include "resources/commands/unit_exit.hpp"
#include "resources/commands/unit_patience.hpp"
#include "resources/commands/unit_problems.hpp"

#include <fmt/format.h>

#include <poll.h>
#include <sys/eventfd.h>
#include <unistd.h>
#include <atomic>
#include <cerrno>
#include <csignal>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <mutex>
#include <optional>
#include <sstream>
#include <thread>
#include <utility>

namespace clusterd {
namespace {

constexpr Duration to_clean_up = std::chrono::milliseconds(500);  // a call that outlives its deadline costs the host its life
// A stray unit is killed after this long, because a takeover waits for it. MariaDB, for one, can hang if it is stopped while it is starting.
constexpr Duration stray_stop_timeout = std::chrono::seconds(10);
// A unit is polled only while there is a warning about it, because systemd sends no signal for a link that is removed by hand.
constexpr Duration unit_warning_pace = std::chrono::seconds(3);
// A stop counts as a hold between two attempts to start a failed unit. These are at most so far apart by default.
constexpr Duration longest_pause_between_starts = std::chrono::seconds(30);

// RemainAfterExit= keeps a oneshot unit active after its run, so that the run is not mistaken for a failure and repeated.
std::string supervision_drop_in(UnitState const& state, std::string const& dependency, bool keeps_restart) {
    std::string text = "# Written by clusterd, which starts and stops this unit; removed when its configuration has the unit no longer.\n[Unit]\nIgnoreOnIsolate=yes\n" + dependency;
    if (!keeps_restart || !state.restarts) text += "StartLimitIntervalSec=0\n";
    if (!is_trigger_unit(state.id)) text += keeps_restart ? "[Service]\n" : "[Service]\nRestart=no\n";
    if (state.type == "oneshot") text += "RemainAfterExit=yes\n";
    return text;
}

int stop_signal_of(ResourceSpec const& resource) {  // 0: none
    std::string const name = Attributes(resource.attributes).text("stop-signal", "");
    for (int signal = 1; signal < NSIG; ++signal)
        if (char const* const known = sigabbrev_np(signal); known && name == known) return signal;
    return 0;
}

std::string units_directory() {  // tests bring their own
    char const* const given = std::getenv("CLUSTERD_SYSTEMD_UNITS");
    return given ? given : "/run/systemd/system";
}

class Service final : public Driver {
public:
    Service(ResourceSpec resource, DriverContext context)
        : resource_(std::move(resource)), context_(std::move(context)), unit_(Attributes(resource_.attributes).text("unit")), warm_(is_warm(resource_)), condition_(resource_.name, unit_), manual_(resource_.name, condition_), holds_(can_be_held(resource_)) {
        wake_fd_ = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
        take_rules(resource_);
    }
    ~Service() override {
        stopping_ = true;
        wake();
        if (watcher_.joinable()) watcher_.join();
        if (wake_fd_ >= 0) close(wake_fd_);
        give_back_restart();
    }

    DriverOutcome probe(Instant deadline) override {
        bool const was_online = watched_ != 0;
        unwatch();
        stray_ = false;
        auto bus = SystemdManager::connect(deadline);
        if (!bus) return unknown(bus.error());
        auto const state = take_control(**bus);
        if (!state) return unknown_with(state.error());
        if (state->runs()) {
            // After a probe the core stops a unit that is not wanted here, or whose dependencies are not online.
            if (auto const adopted = adopt(**bus, *state); !adopted) return unknown(adopted.error());
            if (holds_) manual_.arm_for_running(**bus, unit_);
            return watch_online(**bus, *state);
        }
        if (holds_ && condition_.start_allowed() && (condition_.start_is_held() || is_stopped_by_hand(**bus, *state))) return watch_held(**bus, *state);
        bool const is_between_runs = state->awaits_restart() || (was_online && (state->job || !state->ended() || !change_.complaint().empty()));
        if (is_between_runs && condition_.start_allowed()) return watch_between_runs(**bus, *state);
        if (!state->ended() || state->job) {
            if (condition_.in_maintenance()) watch_for_start();
            return failed("systemd is about to start or stop the unit");
        }
        condition_.forbid_start();
        if (auto const triggered = triggered_by_it(**bus, *state); triggered && triggered->runs) {
            if (auto const named = name_to_guard(**bus, *state); !named) return unknown(named.error());
            return failed(fmt::format("the unit is stopped, but {} is still running", triggered->id));
        }
        watch_for_start();
        if (state->active == "failed") return failed(how_it_ended(*state));
        return disowned();
    }

    DriverOutcome start(Instant deadline) override { return admit(deadline, false); }
    DriverOutcome start_held(Instant deadline) override { return admit(deadline, true); }

    void adjust(ResourceSpec const& resource) override {
        bool const has_other_rules = take_rules(resource);
        if (holds_.exchange(can_be_held(resource)) == can_be_held(resource) && !has_other_rules) return;
        drop_ins_are_old_ = true;
        wake();
    }

    void be_patient(bool patient) override { patient_ = patient; }
    void demand_progress(bool is_demanded) override { needs_progress_ = is_demanded; }

    DriverOutcome admit(Instant deadline, bool held) {
        unwatch();
        auto bus = SystemdManager::connect(deadline);
        if (!bus) return failed(bus.error());
        // Clients are waiting, and the watch keeps the drop-ins of a loaded unit current.
        auto before = is_controlled_ && !drop_ins_are_old_ ? (*bus)->state(unit_) : take_control(**bus);
        if (before && before->restarts && !covers_restarts_) before = take_control(**bus);
        if (!before) return failed_with(before.error());
        if (before->load == "not-found") return {ResourceState::failed, say("there is no such unit on this node; install the unit, or exclude this node with possible=\"...\""), false};
        if (before->load != "loaded") return {ResourceState::failed, say(fmt::format("the unit's load state on this node is '{}'; see systemctl status {}", before->load, unit_)), false};
        bool const trigger = is_trigger_unit(unit_);
        if (trigger)
            if (auto const found = find_triggered_unit(**bus, before->id); !found) return {ResourceState::failed, say(found.error()), false};
        std::string const group = cgroup_to_guard(**bus, *before);
        if (group.empty() && !trigger) return {ResourceState::failed, say("the unit runs in the root slice (Slice=-.slice), where clusterd cannot kill the unit's processes; set Slice=system.slice"), false};
        if (!group.empty())
            if (auto const owned = context_.guard.own_cgroup(resource_.name, group, true); !owned) return failed(owned.error());
        if (auto const cleared = stop_stray(*bus, *before, deadline); !cleared) return failed(cleared.error());
        bool const stopped_meanwhile = std::exchange(armed_until_, long_ago) > boot_now() && is_stopped_by_hand(**bus, *before);
        if ((held || stopped_meanwhile) && !before->runs()) return watch_held(**bus, *before);
        if (auto const allowed = condition_.allow_start(); !allowed) return failed(allowed.error());
        auto const began = std::chrono::system_clock::now();
        if (before->restarts) (void)(*bus)->reset_failed(unit_);  // Moves must not use up the unit's start limit.
        auto started = order_patiently(*bus, deadline, &Service::start_unit);
        auto after = (*bus)->state(unit_);
        if (after && after->awaits_restart()) {
            after = await_own_restart(**bus, *after, deadline - to_clean_up);
            if (after && after->runs()) started = Done{};
            (*bus)->deadline(deadline);
        }
        if (!after) return failed_with(after.error());
        if ((*bus)->last_job_result() == "canceled" && is_stopped_by_hand(**bus, *after)) return watch_held(**bus, *after);
        if (!started || !after->runs()) {
            std::string const how = after->ended() || after->awaits_restart() ? say(how_it_ended(*after)) : started ? say("the unit's state is " + after->active + " after the start") : started.error();
            std::string const logged = messages_since(*after, began);
            std::string const message = fmt::format("{}{}{}; see journalctl -u {}", how, logged.empty() ? "" : " (the unit logged: " + logged + ")",
                                                    os::remark_on_denial_since(began), unit_);
            if (!after->job && change_.explains(*after, message)) return watch_between_runs(**bus, *after);
            has_failed_ = true;
            return failed_with(message);
        }
        if (!after->cgroup.empty() && after->cgroup != group) {  // a slice of its own making
            if (auto const owned = context_.guard.own_cgroup(resource_.name, after->cgroup, true); !owned) return failed(owned.error());
        }
        return watch_online(**bus, *after);
    }

    DriverOutcome stop(Instant deadline) override {
        bool const was_online = watched_ != 0;
        unwatch();
        condition_.forbid_start();  // first, or a client of its socket would start it again
        auto bus = SystemdManager::connect(deadline);
        if (!bus) return unknown(bus.error());
        if (stray_) [[maybe_unused]] auto const restored = take_control(**bus);  // its drop-in may have been removed
        bool const was_down = has_failed_ || !change_.complaint().empty();
        change_.stopped(patient_ && !needs_progress_);
        // A reboot can follow `disable --now` before the watch has seen it.
        bool is_disabled = false;
        if (obeys_ && holds_ && was_online)
            if (auto const before = (*bus)->state(unit_)) is_disabled = before->ended() && was_disabled_by_hand(**bus, *before);
        auto const stopped = stray_ ? order(*bus, std::min(deadline, boot_now() + stray_stop_timeout), &Service::stop_units) : order_patiently(*bus, deadline, &Service::stop_units);
        (*bus)->deadline(deadline);
        DriverOutcome outcome = settle(**bus, stopped ? std::string() : stopped.error(), was_down);
        if (outcome.state != ResourceState::offline) return outcome;
        if (is_disabled) outcome.intervention = Intervention::disabled;
        if (holds_) ManualStop::show_in_wrapper(**bus, unit_, false);
        if (has_failed_.exchange(false) && holds_) {
            manual_.arm(**bus);
            armed_until_ = boot_now() + longest_pause_between_starts;
        }
        if (stray_.exchange(false)) outcome.message = say("the unit was started outside the cluster on this node, and has been stopped");
        watch_for_start();
        return outcome;
    }

    std::string obstacle(Instant deadline) override {
        auto const bus = SystemdManager::connect(deadline);
        return bus ? std::string() : bus.error();
    }

    DriverOutcome kill(Instant deadline) override {
        unwatch();
        condition_.forbid_start();
        auto const left = context_.guard.kill_all(resource_.name);
        if (left && *left > 0) return failed(fmt::format("{} of the unit's processes did not exit after SIGKILL, probably because the processes are waiting for a device", *left));
        return stop(deadline);  // it is dead; systemd takes note, and a start that still waits is called off
    }

private:
    // A systemd that is re-executed (its package's upgrade) ends every connection, and goes on with its jobs: to order the same again joins them.
    Result<Done> order(std::unique_ptr<SystemdManager>& bus, Instant deadline, Result<Done> (Service::*what)(SystemdManager&) const) const {
        for (;;) {
            bus->deadline(deadline == forever ? forever : deadline - to_clean_up);
            Result<Done> done = (this->*what)(*bus);
            bool const again = !done && bus->lost() && (deadline == forever || ms_left(deadline - to_clean_up) > 0);
            if (again) {
                std::this_thread::sleep_for(std::chrono::milliseconds(100));
                if (auto other = SystemdManager::connect(deadline)) bus = std::move(*other);
                continue;
            }
            bus->deadline(deadline);
            return done;
        }
    }

    // It moves `deadline` for as long as the unit's own settings give it more time.
    Result<Done> order_patiently(std::unique_ptr<SystemdManager>& bus, Instant& deadline, Result<Done> (Service::*what)(SystemdManager&) const) {
        if (needs_progress_ && context_.extend) return order_while_working(bus, deadline, what);
        Duration const slice = std::clamp<Duration>(deadline - boot_now(), 4 * to_clean_up, UnitPatience::slice);
        UnitPatience patience(resource_.name, context_.guard);
        for (stop_signal_ = stop_signal_of(resource_);; stop_signal_ = 0) {
            Result<Done> done = order(bus, deadline, what);
            if (done || !patient_ || !context_.extend || !bus->last_job_result().empty() || ms_left(deadline - 2 * to_clean_up) > 0) return done;
            context_.extend(deadline = boot_now() + slice);
            bus->deadline(deadline);
            auto const state = bus->state(unit_);
            if (!state || (state->job && !patience.lasts(*bus, *state))) return done;
            if (!state->job) return Done{};  // The caller judges the unit's state.
        }
    }

    // Clients are waiting, so it moves `deadline` only for as long as the unit works.
    Result<Done> order_while_working(std::unique_ptr<SystemdManager>& bus, Instant& deadline, Result<Done> (Service::*what)(SystemdManager&) const) {
        Instant const latest = what == &Service::stop_units ? boot_now() + ResourceSpec().offline_timeout : forever;
        WorkMeter meter(resource_.name, context_.guard);
        meter.sample();
        for (stop_signal_ = stop_signal_of(resource_);; stop_signal_ = 0) {
            Result<Done> done = order(bus, std::min(deadline, meter.next_sample() + 2 * to_clean_up), what);
            bus->deadline(deadline);
            if (done || !bus->last_job_result().empty()) return done;
            Instant const later = std::min(latest, boot_now() + 2 * WorkMeter::period);
            if (meter.sample() == Activity::works && later > deadline) context_.extend(deadline = later);
            bus->deadline(deadline);
            auto const state = bus->state(unit_);
            if (state && !state->job) return Done{};  // The caller judges the unit's state.
            if (!state || ms_left(deadline - 2 * to_clean_up) <= 0) return done;
        }
    }

    // True if they have changed.
    bool take_rules(ResourceSpec const& resource) {
        auto const rules = read_unit_rules(resource.attributes);
        change_.configure(rules);
        is_checked_ = !resource.health.empty();
        bool const keeps = rules && rules->keeps_restart;
        bool const is_other_policy = keeps_restart_.exchange(keeps) != keeps;
        return obeys_.exchange(rules.has_value()) != rules.has_value() || is_other_policy;
    }

    Result<Done> start_unit(SystemdManager& bus) const {
        std::string_view const mode = manual_.start_mode(bus, unit_);
        if (holds_ && mode != "replace") manual_.arm(bus);
        if (mode != "replace")
            if (auto started = manual_.start_requirements(bus, unit_); !started) return started;
        return bus.start(unit_, mode.data());
    }
    Result<Done> stop_units(SystemdManager& bus) const {
        if (!is_trigger_unit(unit_)) return manual_.stop(bus, unit_, stop_signal_);
        auto const state = bus.state(unit_);
        if (!state) return Error{state.error()};
        auto const triggered = triggered_by_it(bus, *state);
        auto const stopped = manual_.stop(bus, unit_);
        return stopped && triggered ? manual_.stop(bus, triggered->to_stop, stop_signal_) : stopped;
    }

    // The service that this timer or socket starts, unless that service is a resource itself.
    std::optional<TriggeredUnit> triggered_by_it(SystemdManager& bus, UnitState const& state) const {
        if (!is_trigger_unit(unit_) || state.load != "loaded") return {};
        auto const found = find_triggered_unit(bus, state.id);
        if (!found || condition_.belongs_to_another_resource(found->id)) return {};
        return *found;
    }
    std::string cgroup_to_guard(SystemdManager& bus, UnitState const& state) const {
        if (auto const triggered = triggered_by_it(bus, state)) return triggered->cgroup;
        return state.cgroup.empty() ? cgroup_of_unit(state.slice, state.id) : state.cgroup;
    }

    std::string say(std::string const& what) const { return fmt::format("unit {}: {}", unit_, what); }
    DriverOutcome failed(std::string const& what) const { return {ResourceState::failed, say(what), true}; }
    DriverOutcome unknown(std::string const& what) const { return {ResourceState::unknown, say(what), true}; }
    // For the errors of take_control() and of systemd's calls on a unit, which already name the unit.
    static DriverOutcome failed_with(std::string const& message) { return {ResourceState::failed, message, true}; }
    static DriverOutcome unknown_with(std::string const& message) { return {ResourceState::unknown, message, true}; }
    // The unit runs. From now on its end is told, also one that came before this.
    DriverOutcome watch_online(SystemdManager& bus, UnitState const& state) {
        std::string const warnings = warnings_about(bus, state);
        change_.started(state);
        own_restarts_ = state.own_restarts;
        begin_watch(watched_, warnings, Intervention::none, state.started);
        if (holds_) ManualStop::show_in_wrapper(bus, state.id, true);
        return {ResourceState::online, warnings, true};
    }
    // The unit may run here, but only an administrator starts it.
    DriverOutcome watch_held(SystemdManager& bus, UnitState const& state) {
        auto const named = name_to_guard(bus, state);
        if (auto const allowed = named ? condition_.allow_start(true) : named; !allowed) return failed(allowed.error());
        Intervention const hold = kind_of_hold(bus, state);
        begin_watch(watched_, {}, hold);
        return {.state = ResourceState::online, .message = {}, .intervention = hold};
    }
    Intervention kind_of_hold(SystemdManager& bus, UnitState const& state) const {
        return obeys_ && was_disabled_by_hand(bus, state) ? Intervention::disabled : Intervention::stopped;
    }
    // The unit may run here, and systemd or an administrator is working on it.
    DriverOutcome watch_between_runs(SystemdManager& bus, UnitState const& state) {
        if (auto const named = name_to_guard(bus, state); !named) return unknown(named.error());
        std::string const complaint = change_.complaint();
        Intervention const seen = !complaint.empty() ? change_.kind() : is_resting(state) ? Intervention::none : Intervention::restarting;
        own_restarts_ = state.own_restarts;
        begin_watch(watched_, {}, seen);
        return {.state = ResourceState::online, .message = complaint, .intervention = seen};
    }
    // A worker that nobody checks has finished a run, and Restart= begins the next one.
    bool is_resting(UnitState const& state) const {
        return state.restarts && !is_checked_ && state.result == "success" && !state.ended() && (state.own_restarts > 0 || !state.job);
    }
    bool is_stopped_by_hand(SystemdManager& bus, UnitState const& state) const {
        return holds_ && manual_.was_ordered(bus, state) && manual_.is_deliberate(bus, state);
    }
    std::string warnings_about(SystemdManager& bus, UnitState const& state) const {
        std::string warnings;
        auto const add = [&warnings](std::string const& text) { warnings += (warnings.empty() ? "" : ". Also, ") + text; };
        for (Finding const& problem : unit_problems(bus, state)) add(problem.message + "; " + problem.next);
        if (unit_is_enabled(state)) add(say("the unit is enabled, so systemd tries to start the unit at boot; run on both nodes: " + how_to_disable_unit(state)));
        return warnings;
    }

    // Also without a permit: what runs here then (started at boot, left by a stop that didn't end it) the guard ends.
    Result<Done> name_to_guard(SystemdManager& bus, UnitState const& state) const {
        std::string const group = cgroup_to_guard(bus, state);
        return group.empty() ? Result<Done>(Done{}) : context_.guard.own_cgroup(resource_.name, group, false);
    }
    Result<Done> adopt(SystemdManager& bus, UnitState const& state) const {
        auto const named = name_to_guard(bus, state);
        return named ? condition_.allow_start() : named;
    }

    // A unit that runs although the cluster has not started it was started before its dependencies were online.
    Result<Done> stop_stray(std::unique_ptr<SystemdManager>& bus, UnitState const& state, Instant deadline) {
        stray_ = false;
        auto const triggered = triggered_by_it(*bus, state);
        bool const ended = state.ended() && !(triggered && triggered->runs);
        if (warm_ || ended || condition_.start_allowed()) return Done{};
        auto stopped = order(bus, std::min(deadline, boot_now() + stray_stop_timeout), &Service::stop_units);
        if (!stopped && context_.guard.kill_all(resource_.name)) stopped = order(bus, deadline, &Service::stop_units);
        bus->deadline(deadline);
        if (stopped) return stopped;
        return Error{"the unit was started outside the cluster, and could not be stopped for a clean start: " + stopped.error()};
    }
    DriverOutcome disowned() const {
        if (auto const given_back = context_.guard.disown_cgroup(resource_.name, {}); !given_back) return unknown(given_back.error());
        return {ResourceState::offline, {}, true};
    }

    // After an order to stop: has it ended, and nothing of it is left? Else by force.
    DriverOutcome settle(SystemdManager& bus, std::string const& why, bool was_down) const {
        auto state = bus.state(unit_);
        if (!state) return unknown_with(state.error());
        auto left = context_.guard.count(resource_.name);
        if (!left) return unknown(left.error());
        bool const is_forced = !state->ended() || (state->result == "timeout" && !was_down);
        char const* const limit = state->ended() ? "its TimeoutStopSec=" : needs_progress_ ? "the time that it gets after a hang" : "its offline-timeout";
        if (!state->ended() || *left > 0) {
            left = context_.guard.kill_all(resource_.name);
            if (!left) return unknown(left.error());
            if (*left > 0) return failed(fmt::format("{} of the unit's processes did not exit after SIGKILL, probably because the processes are waiting for a device", *left));
            [[maybe_unused]] auto const noted = bus.stop(unit_);
            state = bus.state(unit_);
            if (!state) return unknown_with(state.error());
        }
        if (state->load == "not-found") return disowned();
        if (!state->ended()) return failed(fmt::format("systemd still reports the unit as {} ({}){}", state->active, state->sub, why.empty() ? "" : "; " + why));
        if (state->active == "failed") [[maybe_unused]] auto const forgotten = bus.reset_failed(unit_);
        DriverOutcome outcome = disowned();
        if (is_forced && outcome.message.empty()) outcome.message = say(fmt::format("the unit did not stop within {}, and was killed, so it may not have saved its state", limit));
        return outcome;
    }

    static std::string how_it_ended(UnitState const& s) {
        bool const killed = s.main_code == CLD_KILLED || s.main_code == CLD_DUMPED, by_force = was_killed_by_force(s);
        if (s.result == "signal" || s.result == "core-dump" || (by_force && (s.result == "success" || s.result == "exit-code")))
            return fmt::format("the unit's main process was killed by signal {} ({})", s.main_status, strsignal(s.main_status));
        if (s.result == "exit-code" && (s.main_status == 0 || killed)) return "one of the unit's commands (such as ExecStartPre=) failed";
        if (s.result == "exit-code") return fmt::format("the unit's main process exited with status {}", s.main_status);
        if (s.result == "timeout") return "the unit did not start within the time set by TimeoutStartSec=, or did not stop in time";
        if (s.result == "success" || s.result.empty()) return "the unit exited, or was stopped outside the cluster";
        return "the unit failed: " + s.result;
    }

    // ---- drop-ins

    // Installs the drop-ins, and returns the unit's state.
    Result<UnitState> take_control(SystemdManager& bus, bool only_if_kept = false) const {
        std::lock_guard const lock(drop_ins_mutex_);
        only_if_kept_ = only_if_kept;
        bool changed = false;
        auto state = renew_once(bus, changed);
        // An earlier drop-in may have hidden the unit's own Restart=.
        if (state && keeps_restart_ && std::exchange(changed, false)) state = renew_once(bus, changed);
        is_controlled_ = obeys_ && state && state->load == "loaded" && os::is_kept_unit(state->id);
        covers_restarts_ = state && state->restarts;
        return state;
    }
    Result<UnitState> renew_once(SystemdManager& bus, bool& changed) const {
        static std::atomic<int> writers{0};  // the drivers of this host that may be about to need a reload
        ++writers;
        auto const state = write_drop_ins(bus, changed);
        --writers;
        if (!changed) return state;
        // All units are probed at once after a boot, and systemd responds to nobody while it reloads. Waiting lets one reload serve them all.
        for (int waits = 0; waits == 0 || (waits < 50 && writers > 0); ++waits) std::this_thread::sleep_for(std::chrono::milliseconds(20));
        if (auto const reloaded = bus.reload(); !reloaded) return Error{say(reloaded.error())};
        return state ? bus.state(unit_) : state;
    }

    // Sets `changed` if systemd has to reload, even if there is an error afterwards.
    Result<UnitState> write_drop_ins(SystemdManager& bus, bool& changed) const {
        auto const state = bus.state(unit_);
        if (!state || (only_if_kept_ && state->load != "loaded")) return state;
        for (Result<bool> const& written : {holds_ ? manual_.install(state->id) : Result<bool>(manual_.uninstall()),
                                            install_condition(bus, *state), confine_triggered(bus, *state), confine_steps(bus, *state),
                                            take_restart(supervision_drop_in(*state, holds_ ? manual_.dependency() : "", keeps_restart_) + (obeys_ ? least_timeout_lines(bus, *state, drop_in()) : ""))}) {
            changed = changed || (written ? *written : !only_if_kept_);
            if (!written) return Error{say(written.error())};
        }
        return state;
    }

    Result<bool> install_condition(SystemdManager& bus, UnitState const& state) const {
        if (obeys_) return condition_.install_for_kept(state.id, state.restarts, !is_trigger_unit(state.id) && bus.has_own_root(unit_), only_if_kept_);
        if (auto released = condition_.release(state.id); !released) return released;
        return warm_ ? Result<bool>(condition_.uninstall(state.id)) : condition_.install(state.id);
    }

    // True if a file has changed.
    Result<bool> confine_triggered(SystemdManager& bus, UnitState const& state) const {
        auto const triggered = triggered_by_it(bus, state);
        if (!triggered || (only_if_kept_ && !condition_.installed_text(triggered->id).empty())) return false;
        UniqueFd const lock = only_if_kept_ ? os::lock_kept_units() : UniqueFd();
        if (only_if_kept_ && !os::is_kept_unit(state.id)) return false;
        return warm_ ? Result<bool>(condition_.uninstall(triggered->id)) : condition_.confine_restarts(triggered->id, triggered->has_own_root);
    }

    Result<bool> confine_steps(SystemdManager& bus, UnitState const& state) const {
        if (!obeys_ || state.load != "loaded" || is_trigger_unit(state.id)) return false;
        UniqueFd const lock = only_if_kept_ ? os::lock_kept_units() : UniqueFd();
        if (only_if_kept_ && !os::is_kept_unit(state.id)) return false;
        return confine_pulled_steps(bus, state.id, condition_);
    }

    std::string drop_in() const { return units_directory() + "/" + unit_ + ".d/zzz-clusterd.conf"; }  // read last

    // True if the file was written, so that systemd has to reload.
    Result<bool> take_restart(std::string const& drop_in_text) const {
        std::string const path = drop_in();
        std::ifstream present(path);
        std::stringstream text;
        text << present.rdbuf();
        if (present && text.str() == drop_in_text) return false;
        std::error_code failed;
        std::filesystem::create_directories(std::filesystem::path(path).parent_path(), failed);
        std::ofstream out(path, std::ios::trunc);
        out << drop_in_text << std::flush;
        if (failed || !out) return Error{fmt::format("{} can't be written: {}. Without this file, systemd would restart the unit outside the cluster's control", path, std::strerror(errno))};
        return true;
    }
    void give_back_restart() const {
        manual_.uninstall();
        if (unlink(drop_in().c_str()) != 0) return;
        rmdir(std::filesystem::path(drop_in()).parent_path().c_str());
        if (auto bus = SystemdManager::connect(boot_now() + std::chrono::seconds(5))) [[maybe_unused]] auto const read_again = (*bus)->reload();
    }

    // ---- its end, as systemd tells it

    void wake() const {
        std::uint64_t const one = 1;
        [[maybe_unused]] ssize_t const n = write(wake_fd_, &one, sizeof one);
    }
    void watch_for_start() {
        if (!warm_ || obeys_) begin_watch(watched_offline_);
    }
    void begin_watch(std::atomic<unsigned>& which, std::string const& warnings = {}, Intervention intervention = Intervention::none, std::uint64_t started = 0) {
        std::lock_guard const lock(watch_mutex_);
        warnings_ = warnings;
        intervention_ = intervention;
        started_ = started;
        which = ++watches_;
        if (!watcher_.joinable()) watcher_ = std::thread([this] { run_watch(); });
        wake();
    }
    void unwatch() {
        std::lock_guard const lock(watch_mutex_);
        watched_ = watched_offline_ = 0;
    }
    // The unit was started while its resource is offline. `which` is the watch during which that was seen.
    void started_outside(SystemdManager& bus, UnitState const& state, unsigned which) {
        std::lock_guard const lock(watch_mutex_);
        if (watched_offline_ != which || (warm_ && !condition_.in_maintenance())) return;
        if (condition_.in_maintenance()) {
            if (!state.runs() || !adopt(bus, state)) return;
            watched_offline_ = 0;
            watched_ = ++watches_;
            intervention_ = Intervention::none;
            started_ = state.started;
            warnings_ = warnings_about(bus, state);
            return context_.changed({ResourceState::online, warnings_, true});
        }
        watched_offline_ = 0;
        stray_ = true;
        [[maybe_unused]] auto const named = name_to_guard(bus, state);
        // The core ignores the failure of an offline resource. It stops an online one that is not wanted here, and the failure that follows makes
        // it stop one that has just become wanted, too.
        DriverOutcome const failure = failed("the unit was started outside the cluster on this node");
        context_.changed({ResourceState::online, failure.message, true});
        context_.changed(failure);
    }
    static std::string messages_since(UnitState const& state, os::WallTime since) {
        std::string const logged = os::last_messages_of_unit(state.id, since);
        if (!logged.empty()) return logged;
        std::this_thread::sleep_for(std::chrono::milliseconds(20));  // The journal may be a moment behind systemd.
        return os::last_messages_of_unit(state.id, since);
    }
    // A unit of Type=simple has started before its program can complain. The log of a unit that was killed explains nothing.
    static std::string last_words(UnitState const& state) {
        if (state.result != "exit-code" && state.result != "core-dump") return {};
        auto const since = std::chrono::system_clock::now() - std::chrono::seconds(5);
        std::string const logged = messages_since(state, since);
        return (logged.empty() ? logged : " (the unit logged: " + logged + ")") + os::remark_on_denial_since(since);
    }
    void ended_outside(UnitState const& state, unsigned which, std::string const& how) {
        std::string const logged = last_words(state);
        std::lock_guard const lock(watch_mutex_);
        if (watched_ != which) return;
        watched_ = 0;
        has_failed_ = true;
        // During maintenance the next start is reported at once. Otherwise the cluster would restart the unit if the maintenance ended before its next probe.
        if (condition_.in_maintenance()) watched_offline_ = ++watches_;
        context_.changed(failed(how + logged));
    }
    // Follows `systemctl stop`, `start` and `restart`, and Restart=. While one of them is in effect, the unit's state is no failure.
    Intervention follow_administrator(SystemdManager& bus, UnitState const& state, unsigned which) {
        std::unique_lock lock(watch_mutex_);
        Intervention const before = intervention_;
        bool const was_restarted = state.runs() && started_ != 0 && state.started != 0 && state.started != started_;
        lock.unlock();
        auto const is_hold = [](Intervention each) { return each == Intervention::stopped || each == Intervention::disabled; };
        bool const is_up = state.runs() && state.job_type != "stop" && state.job_type != "restart";
        bool is_held = is_hold(before) && !is_up;
        if (!is_held && !is_up && holds_ && undeliberate_ != which && manual_.was_ordered(bus, state)) {
            is_held = manual_.is_deliberate(bus, state) || (obeys_ && state.ended() && bus.machine_is_stopping());
            if (!is_held) undeliberate_ = which;
        }
        change_.see(state, is_held);
        bool const has_restarted = own_restarts_.exchange(state.own_restarts) < state.own_restarts && !is_held;
        bool const is_clean = has_restarted && has_exited_cleanly(state);
        bool const has_crashed = has_restarted && !(is_clean && is_resting(state));
        bool const has_ended = state.ended() && !state.job && !is_held && undeliberate_ != which && (holds_ || state.result != "success");
        std::string how;
        if (has_crashed || (has_ended && change_.may_explain(state))) {
            how = say(is_clean ? clean_exit() : state.result == "success" ? "the unit's main process has ended" : how_it_ended(state)) + last_words(state);
            change_.explains(state, how);
        }
        std::string const complaint = change_.complaint();
        bool const is_on_its_way = state.job_type == "restart" || state.job_type == "start" ||
                                   (!state.ended() && !state.runs() && ((state.restarts && state.active == "activating") || (before == Intervention::restarting && obeys_)));
        Intervention const next = is_held                                          ? kind_of_hold(bus, state)
                                  : !complaint.empty()                             ? change_.kind()
                                  : !is_up && is_on_its_way && !is_resting(state) ? Intervention::restarting
                                                                                   : Intervention::none;
        lock.lock();
        if (watched_ != which) return next;
        auto const tell = [this](Intervention now, std::string const& text) { context_.changed({.state = ResourceState::online, .message = text, .intervention = intervention_ = now}); };
        if (is_hold(next) != is_hold(before) && condition_.start_allowed()) (void)condition_.allow_start(is_hold(next));
        bool const tells_crash = has_crashed && !is_failed_restart(next);
        if (tells_crash) tell(is_clean ? Intervention::exited : Intervention::crashed, how);
        // The core takes the end of a run that has served for a crash.
        bool const has_missed_restart = is_failed_restart(next) && before == Intervention::none && state.ordered != order_of_run_;
        if (is_up) order_of_run_ = state.ordered;
        if (tells_crash || has_missed_restart || (was_restarted && is_up && before == Intervention::none && !is_resting(state))) tell(Intervention::restarting, warnings_);
        // The core would excuse a failure that directly follows a restart.
        if (next != intervention_ && (is_up || next != Intervention::none || obeys_)) tell(next, complaint.empty() ? warnings_ : complaint);
        if (is_up) started_ = state.started;
        return next;
    }
    std::string clean_exit() const {
        return "the unit exited cleanly, or was stopped outside the cluster" + (holds_ ? "; to keep it stopped, use 'systemctl stop " + unit_ + "'" : std::string());
    }
    void tell_progress(bool works, unsigned which) {
        std::lock_guard const lock(watch_mutex_);
        if (watched_ != which || intervention_ != Intervention::restarting) return;
        context_.changed({.state = ResourceState::online, .message = warnings_, .intervention = works ? Intervention::recovering : Intervention::restarting});
    }
    void renew_drop_ins(SystemdManager& bus, bool only_if_kept) {
        bus.deadline(boot_now() + std::chrono::seconds(30));
        auto const state = take_control(bus, only_if_kept);
        if (!state && !only_if_kept) drop_ins_are_old_ = true, rest();
        if (state && holds_) manual_.arm_for_running(bus, unit_);
    }
    bool has_warnings() {
        std::lock_guard const lock(watch_mutex_);
        return watched_ != 0 && !warnings_.empty();
    }
    void review_warnings(SystemdManager& bus, UnitState const& state, unsigned which) {
        std::string const warnings = warnings_about(bus, state);
        if (!bus.state(unit_)) return;  // A systemd that did not respond has named no problem.
        std::lock_guard const lock(watch_mutex_);
        if (watched_ == which && std::exchange(warnings_, warnings) != warnings) context_.changed({ResourceState::online, warnings, true});
    }
    void run_watch() {
        std::unique_ptr<SystemdManager> bus;
        UnitDaemons daemons(wake_fd_);
        PackageReconfiguration reconfiguration;
        UnitPatience patience(resource_.name, context_.guard);
        std::uint64_t reloads = 0;
        std::string id;  // It is empty until the drop-ins and the unit's links have been looked at.
        while (!stopping_) {
            if (!bus) {
                auto made = SystemdManager::connect(boot_now() + std::chrono::seconds(2));
                if (!made) {
                    rest();
                    continue;
                }
                bus = std::move(*made);
                reloads = id.empty() ? 0 : UINT64_MAX;
            }
            bus->deadline(boot_now() + std::chrono::seconds(20));  // systemd answers nobody while it reloads.
            std::uint64_t times;
            [[maybe_unused]] ssize_t const n = read(wake_fd_, &times, sizeof times);
            if (stopping_) return;
            // The unit may have been edited, reverted or installed. One that is no longer kept is leaving the configuration.
            bool const was_reloaded = std::exchange(reloads, bus->reloads()) != bus->reloads();
            if (bool const are_old = drop_ins_are_old_.exchange(false); are_old || (was_reloaded && obeys_ && os::is_kept_unit(id))) {
                renew_drop_ins(*bus, !are_old);
                id.clear();
            }
            unsigned which = watched_;  // taken first: what was seen before a start says nothing of what was started
            unsigned const offline = watched_offline_;
            auto const state = bus->state(unit_);
            if (state && std::exchange(id, state->id).empty() && obeys_ && enable_once(*bus, *state)) continue;
            if (state && !state->ended() && offline != 0) started_outside(*bus, *state, offline);
            Intervention const intervention = state && which != 0 ? follow_administrator(*bus, *state, which) : Intervention::none;
            bool const is_between_runs = state && which != 0 && !state->runs() && (intervention == Intervention::restarting || (intervention == Intervention::none && state->restarts && !state->ended()));
            if (state && patience.has_run_out(*bus, *state, is_between_runs && obeys_)) ended_outside(*state, which, "the unit's restart does not end");
            if (state)
                if (auto const works = patience.progress(*state, intervention == Intervention::restarting && obeys_)) tell_progress(*works, which);
            if (is_failed_restart(intervention) && change_.retry_is_due() && state->ended() && !state->job && !condition_.in_maintenance()) {
                (void)bus->reset_failed(unit_);
                bus->order_alone(unit_, true);
            }
            if (intervention != Intervention::none || is_between_runs) which = 0;
            if (state && reconfiguration.follow(*bus, unit_, intervention == Intervention::stopped && !obeys_)) continue;
            // A start that directly follows a person's stop erases the evidence of that stop.
            if (state && obeys_ && !state->runs() && !state->job && which != 0 && has_exited_cleanly(*state))
                if (auto const again = bus->state(unit_); again && (again->job || again->runs())) continue;
            // While systemd has a job for it, it isn't over: a package's upgrade restarts what it brings. The checks go on meanwhile.
            if (state && !state->runs() && !state->job && which != 0) ended_outside(*state, which, has_exited_cleanly(*state) ? clean_exit() : how_it_ended(*state));
            if (state)
                if (std::string const gone = daemons.follow(*state, which); !gone.empty()) ended_outside(*state, which, fmt::format("the unit's daemon {} has exited", gone));
            if (state && state->runs() && which != 0 && has_warnings()) review_warnings(*bus, *state, which);
            bus->deadline(std::min({daemons.next_look(), reconfiguration.next_look(), patience.next_look(), is_failed_restart(intervention) ? boot_now() + std::chrono::seconds(1) : forever, has_warnings() ? boot_now() + unit_warning_pace : forever}));
            if (!state || !bus->wait_for_change(unit_, daemons.wake_fd())) {
                bus.reset();
                rest();
            }
        }
    }
    void rest() const {  // before systemd is tried again
        pollfd p{wake_fd_, POLLIN, 0};
        poll(&p, 1, 1000);
    }

    ResourceSpec const resource_;
    DriverContext const context_;
    std::string const unit_;
    bool const warm_;
    UnitCondition const condition_;
    ManualStop const manual_;
    std::atomic<bool> holds_;                    // The resource has manual-stop="hold".
    std::atomic<bool> obeys_{false};             // It has UnitRules.
    std::atomic<bool> keeps_restart_{false}, is_checked_{false};
    std::atomic<bool> drop_ins_are_old_{false};  // One of these has changed.
    mutable std::atomic<bool> is_controlled_{false}, covers_restarts_{false};  // As take_control() has last found it.
    mutable std::mutex drop_ins_mutex_;
    mutable bool only_if_kept_ = false;  // The worker may be removing the drop-ins. Guarded by drop_ins_mutex_.
    std::atomic<std::uint32_t> own_restarts_{0};  // As last seen.
    FailedChange change_;
    bool patient_ = false, needs_progress_ = false;
    int stop_signal_ = stop_signal_of(resource_);  // It is sent only once in a long stop.
    std::atomic<bool> has_failed_{false};        // The next stop is the clean-up after a failure.
    Instant armed_until_ = long_ago;             // Until then, the next start looks whether the unit was stopped since that clean-up.
    unsigned undeliberate_ = 0;                  // The watch in which the unit got a stop job that is no hold.
    int wake_fd_ = -1;
    std::atomic<unsigned> watched_{0};  // which watch_online() it is whose end is told; 0: none
    std::atomic<unsigned> watched_offline_{0};  // likewise, of watch_for_start()
    std::atomic<bool> stray_{false};            // it was started outside the cluster, and the next stop reports that
    std::mutex watch_mutex_;                    // held while a watch begins or is ended by an action
    std::string warnings_;                      // as last reported; guarded by watch_mutex_
    Intervention intervention_ = Intervention::none;  // Likewise.
    std::uint64_t started_ = 0;                 // Likewise: UnitState::started of the run that is watched.
    std::uint64_t order_of_run_ = 0;            // Likewise: UnitState::ordered of the last run that the watch has seen.
    unsigned watches_ = 0;
    std::atomic<bool> stopping_{false};
    std::thread watcher_;
};

}  // namespace

DriverPtr make_service_driver(ResourceSpec const& resource, DriverContext context) {
    return std::make_unique<Service>(resource, std::move(context));
}

}  // namespace clusterd
