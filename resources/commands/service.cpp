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
#include "resources/commands/triggered_unit.hpp"
#include "resources/commands/unit_condition.hpp"
#include "resources/commands/unit_control.hpp"
#include "resources/commands/unit_daemons.hpp"
#include "resources/commands/unit_enablement.hpp"
#include "resources/commands/unit_exit.hpp"
#include "resources/commands/unit_patience.hpp"
#include "resources/commands/unit_problems.hpp"
#include "resources/commands/unit_watch.hpp"

#include <fmt/format.h>

#include <poll.h>
#include <sys/eventfd.h>
#include <unistd.h>
#include <atomic>
#include <csignal>
#include <cstring>
#include <mutex>
#include <optional>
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

int stop_signal_of(ResourceSpec const& resource) {  // 0: none
    std::string const name = Attributes(resource.attributes).text("stop-signal", "");
    for (int signal = 1; signal < NSIG; ++signal)
        if (char const* const known = sigabbrev_np(signal); known && name == known) return signal;
    return 0;
}

class Service final : public Driver {
public:
    Service(ResourceSpec resource, DriverContext context)
        : resource_(std::move(resource)), context_(std::move(context)), unit_(Attributes(resource_.attributes).text("unit")), warm_(is_warm(resource_)), condition_(resource_.name, unit_), manual_(resource_.name, condition_), control_(resource_, condition_, manual_) {
        wake_fd_ = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
        change_.configure(read_unit_rules(resource_.attributes));
    }
    ~Service() override {
        stopping_ = true;
        wake();
        if (watcher_.joinable()) watcher_.join();
        if (wake_fd_ >= 0) close(wake_fd_);
        control_.give_back();
    }

    DriverOutcome probe(Instant deadline) override {
        bool const was_online = change_watch(&UnitWatch::probe_begins).is_online();
        condition_.await_thaw(deadline);
        auto bus = SystemdManager::connect(deadline);
        if (!bus) return unknown(bus.error());
        // A timer or socket has no process, so it outlasts a kill. Adopting it would let it start its service on a former owner.
        bool const is_left_over = is_trigger_unit(unit_) && !warm_ && !condition_.installed_text(unit_).empty() && !condition_.start_allowed() && !condition_.in_maintenance();
        auto state = control_.take(**bus);
        if (state && state->runs() && is_left_over) {
            auto const stopped = stop_units(**bus);
            state = stopped ? (*bus)->state(unit_) : stopped.failure();
        }
        if (!state) return unknown_with(state.error());
        if (state->runs()) {
            // After a probe the core stops a unit that is not wanted here, or whose dependencies are not online.
            if (auto const adopted = adopt(**bus, *state); !adopted) return unknown(adopted.error());
            if (policy().holds) manual_.arm_for_running(**bus, unit_);
            return watch_online(**bus, *state);
        }
        if (policy().holds && condition_.start_allowed() && (condition_.start_is_held() || is_stopped_by_hand(**bus, *state))) return watch_held(**bus, *state);
        bool const is_between_runs = state->awaits_restart() || (was_online && (state->job || !state->ended() || !change_.complaint().empty()));
        if (is_between_runs && condition_.start_allowed()) return watch_between_runs(**bus, *state);
        if (!state->ended() || state->job) {
            if (condition_.in_maintenance()) watch_for_start();
            return failed("systemd is about to start or stop the unit");
        }
        condition_.forbid_start();
        if (auto const triggered = control_.triggered_by_it(**bus, *state); triggered && triggered->runs) {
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
        change_.configure(read_unit_rules(resource.attributes));
        if (control_.configure(resource)) wake();
    }

    void be_patient(bool patient) override { patience_ = patient ? Patience::of_the_unit : Patience::none; }
    void demand_progress(bool is_demanded) override {
        if (is_demanded) patience_ = Patience::while_working;
    }

    DriverOutcome admit(Instant deadline, bool held) {
        change_watch(&UnitWatch::start_begins);
        auto bus = SystemdManager::connect(deadline);
        if (!bus) return failed(bus.error());
        auto const before = control_.take_for_start(**bus);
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
        bool const was_armed = std::exchange(armed_until_, long_ago) > boot_now();
        bool const stopped_meanwhile = (condition_.take_stop_while_frozen() || was_armed) && is_stopped_by_hand(**bus, *before);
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
            change_watch(&UnitWatch::start_has_failed);
            return failed_with(message);
        }
        if (!after->cgroup.empty() && after->cgroup != group) {  // a slice of its own making
            if (auto const owned = context_.guard.own_cgroup(resource_.name, after->cgroup, true); !owned) return failed(owned.error());
        }
        return watch_online(**bus, *after);
    }

    DriverOutcome stop(Instant deadline) override {
        UnitWatch const was = change_watch(&UnitWatch::stop_begins);
        bool const is_stray = was.next_stop() == NextStop::of_stray, has_failed = was.next_stop() == NextStop::after_failure;
        condition_.forbid_start();  // first, or a client of its socket would start it again
        auto bus = SystemdManager::connect(deadline);
        if (!bus) return unknown(bus.error());
        if (is_stray) [[maybe_unused]] auto const restored = control_.take(**bus);  // its drop-in may have been removed
        bool const was_down = has_failed || !change_.complaint().empty();
        change_.stopped(patience_ == Patience::of_the_unit);
        // A reboot can follow `disable --now` before the watch has seen it.
        bool is_disabled = false;
        if (policy().obeys && policy().holds && was.is_online())
            if (auto const before = (*bus)->state(unit_)) is_disabled = before->ended() && was_disabled_by_hand(**bus, *before);
        auto const stopped = is_stray ? order(*bus, std::min(deadline, boot_now() + stray_stop_timeout), &Service::stop_units) : order_patiently(*bus, deadline, &Service::stop_units);
        (*bus)->deadline(deadline);
        DriverOutcome outcome = settle(**bus, stopped ? std::string() : stopped.error(), was_down);
        if (outcome.state != ResourceState::offline) return outcome;
        if (is_disabled) outcome.intervention = Intervention::disabled;
        if (policy().holds) ManualStop::show_in_wrapper(**bus, unit_, false);
        change_watch(&UnitWatch::stop_has_ended);
        if (has_failed && policy().holds) {
            manual_.arm(**bus);
            armed_until_ = boot_now() + longest_pause_between_starts;
        }
        if (is_stray) outcome.message = say("the unit was started outside the cluster on this node, and has been stopped");
        watch_for_start();
        return outcome;
    }

    std::string obstacle(Instant deadline) override {
        auto const bus = SystemdManager::connect(deadline);
        return bus ? std::string() : bus.error();
    }

    DriverOutcome kill(Instant deadline) override {
        change_watch(&UnitWatch::stop_begins);
        condition_.forbid_start();
        auto const left = context_.guard.kill_all(resource_.name);
        if (left && *left > 0) return failed(fmt::format("{} of the unit's processes did not exit after SIGKILL, probably because the processes are waiting for a device", *left));
        return stop(deadline);  // it is dead; systemd takes note, and a start that still waits is called off
    }

private:
    // How long an action may outlast its deadline.
    enum class Patience { none, of_the_unit, while_working };

    class Evidence final : public UnitEvidence {
    public:
        Evidence(Service& service, SystemdManager& bus, UnitState const& state) : service_(service), bus_(bus), state_(state) {}
        StopJob stop_job() override {
            if (!service_.manual_.was_ordered(bus_, state_)) return StopJob::none;
            return service_.manual_.is_deliberate(bus_, state_) ? StopJob::by_hand : StopJob::passed_on;
        }
        bool machine_is_stopping() override { return bus_.machine_is_stopping(); }
        bool was_disabled_by_hand() override { return clusterd::was_disabled_by_hand(bus_, state_); }
        bool has_exited_cleanly() override { return clusterd::has_exited_cleanly(state_); }
        std::string describe_end(bool is_clean) override {
            if (is_clean) return service_.say(service_.clean_exit()) + last_words(state_);
            return service_.say(state_.result == "success" ? "the unit's main process has ended" : how_it_ended(state_)) + last_words(state_);
        }
        void see_run(bool is_held) override { service_.change_.see(state_, is_held); }
        bool change_may_explain() override { return service_.change_.may_explain(state_); }
        void explain_by_change(std::string const& how) override { service_.change_.explains(state_, how); }
        Breakage breakage() override {
            return {service_.change_.complaint(), service_.change_.kind() == Intervention::broken ? UnitPhase::broken : UnitPhase::broken_after_upgrade};
        }

    private:
        Service& service_;
        SystemdManager& bus_;
        UnitState const& state_;
    };

    UnitPolicy policy() const { return control_.policy(); }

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
        if (patience_ == Patience::while_working && context_.extend) return order_while_working(bus, deadline, what);
        Duration const slice = std::clamp<Duration>(deadline - boot_now(), 4 * to_clean_up, UnitPatience::slice);
        UnitPatience patience(resource_.name, context_.guard);
        for (stop_signal_ = stop_signal_of(resource_);; stop_signal_ = 0) {
            Result<Done> done = order(bus, deadline, what);
            if (done || patience_ == Patience::none || !context_.extend || !bus->last_job_result().empty() || ms_left(deadline - 2 * to_clean_up) > 0) return done;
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

    Result<Done> start_unit(SystemdManager& bus) const {
        std::string_view const mode = manual_.start_mode(bus, unit_);
        if (policy().holds && mode != "replace") manual_.arm(bus);
        if (mode != "replace")
            if (auto started = manual_.start_requirements(bus, unit_); !started) return started;
        return bus.start(unit_, mode.data());
    }
    Result<Done> stop_units(SystemdManager& bus) const {
        if (!is_trigger_unit(unit_)) return manual_.stop(bus, unit_, stop_signal_);
        auto const state = bus.state(unit_);
        if (!state) return Error{state.error()};
        auto const triggered = control_.triggered_by_it(bus, *state);
        auto const stopped = manual_.stop(bus, unit_);
        return stopped && triggered ? manual_.stop(bus, triggered->to_stop, stop_signal_) : stopped;
    }

    std::string cgroup_to_guard(SystemdManager& bus, UnitState const& state) const {
        if (auto const triggered = control_.triggered_by_it(bus, state)) return triggered->cgroup;
        return state.cgroup.empty() ? cgroup_of_unit(state.slice, state.id) : state.cgroup;
    }

    std::string say(std::string const& what) const { return fmt::format("unit {}: {}", unit_, what); }
    DriverOutcome failed(std::string const& what) const { return {ResourceState::failed, say(what), true}; }
    DriverOutcome unknown(std::string const& what) const { return {ResourceState::unknown, say(what), true}; }
    // For the errors of UnitControl and of systemd's calls on a unit, which already name the unit.
    static DriverOutcome failed_with(std::string const& message) { return {ResourceState::failed, message, true}; }
    static DriverOutcome unknown_with(std::string const& message) { return {ResourceState::unknown, message, true}; }
    // The unit runs. From now on its end is told, also one that came before this.
    DriverOutcome watch_online(SystemdManager& bus, UnitState const& state) {
        std::string const warnings = warnings_about(bus, state);
        change_.started(state);
        begin_watch(&UnitWatch::found_running, state, warnings);
        if (policy().holds) ManualStop::show_in_wrapper(bus, state.id, true);
        return {ResourceState::online, warnings, true};
    }
    // The unit may run here, but only an administrator starts it.
    DriverOutcome watch_held(SystemdManager& bus, UnitState const& state) {
        auto const named = name_to_guard(bus, state);
        if (auto const allowed = named ? condition_.allow_start(true) : named; !allowed) return failed(allowed.error());
        Evidence evidence(*this, bus, state);
        return {.state = ResourceState::online, .message = {}, .intervention = begin_watch(&UnitWatch::found_held, phase_of_hold(policy(), evidence))};
    }
    // The unit may run here, and systemd or an administrator is working on it.
    DriverOutcome watch_between_runs(SystemdManager& bus, UnitState const& state) {
        if (auto const named = name_to_guard(bus, state); !named) return unknown(named.error());
        auto const breakage = Evidence(*this, bus, state).breakage();
        Intervention const seen = begin_watch(&UnitWatch::found_between_runs, state, policy(), breakage);
        return {.state = ResourceState::online, .message = breakage.complaint, .intervention = seen};
    }
    bool is_stopped_by_hand(SystemdManager& bus, UnitState const& state) const {
        return policy().holds && manual_.was_ordered(bus, state) && manual_.is_deliberate(bus, state);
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
        auto const triggered = control_.triggered_by_it(*bus, state);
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
        char const* const limit = state->ended() ? "its TimeoutStopSec=" : patience_ == Patience::while_working ? "the time that it gets after a hang" : "its offline-timeout";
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

    // ---- its end, as systemd tells it

    void wake() const {
        std::uint64_t const one = 1;
        [[maybe_unused]] ssize_t const n = write(wake_fd_, &one, sizeof one);
    }
    void watch_for_start() {
        if (!warm_ || policy().obeys) begin_watch(&UnitWatch::found_offline);
    }
    // Returns the state before the change.
    UnitWatch change_watch(void (UnitWatch::*change)()) {
        std::lock_guard const lock(watch_mutex_);
        UnitWatch before = watch_;
        (watch_.*change)();
        return before;
    }
    template <class Change, class... Facts>
    Intervention begin_watch(Change change, Facts const&... facts) {
        std::lock_guard const lock(watch_mutex_);
        (watch_.*change)(facts...);
        if (!watcher_.joinable()) watcher_ = std::thread([this] { run_watch(); });
        wake();
        return watch_.intervention();
    }
    UnitWatch present_watch() {
        std::lock_guard const lock(watch_mutex_);
        return watch_;
    }
    // The unit was started while its resource is offline. `which` is the watch during which that was seen.
    void started_outside(SystemdManager& bus, UnitState const& state, unsigned which) {
        std::lock_guard const lock(watch_mutex_);
        if (watch_.number() != which || (warm_ && !condition_.in_maintenance())) return;
        if (condition_.in_maintenance()) {
            if (!state.runs() || !adopt(bus, state)) return;
            watch_.found_running(state, warnings_about(bus, state));
            return context_.changed({ResourceState::online, watch_.warnings(), true});
        }
        watch_.has_strayed();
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
        if (watch_.number() != which) return;
        watch_.has_failed(condition_.in_maintenance());
        context_.changed(failed(how + logged));
    }
    // The evidence may take long, so the step is taken on a copy. It counts only if no action has come in between.
    WatchStep::Verdict follow(SystemdManager& bus, UnitState const& state, UnitWatch& copy) {
        Evidence evidence(*this, bus, state);
        WatchStep const step = copy.follow(state, policy(), evidence);
        std::lock_guard const lock(watch_mutex_);
        if (!copy.is_online() || watch_.number() != copy.number()) return WatchStep::Verdict::ignored;
        watch_ = copy;
        if (step.marks_hold && condition_.start_allowed()) (void)condition_.allow_start(*step.marks_hold);
        for (UnitReport const& report : step.reports)
            context_.changed({.state = ResourceState::online, .message = report.message, .intervention = report.intervention});
        return step.verdict;
    }
    std::string clean_exit() const {
        return "the unit exited cleanly, or was stopped outside the cluster" + (policy().holds ? "; to keep it stopped, use 'systemctl stop " + unit_ + "'" : std::string());
    }
    void tell_progress(bool works, unsigned which) {
        std::lock_guard const lock(watch_mutex_);
        if (watch_.number() != which || watch_.phase() != UnitPhase::restarting) return;
        context_.changed({.state = ResourceState::online, .message = watch_.warnings(), .intervention = works ? Intervention::recovering : Intervention::restarting});
    }
    void renew_drop_ins(SystemdManager& bus, UnitControl::Renewal renewal) {
        bus.deadline(boot_now() + std::chrono::seconds(30));
        auto const state = control_.take(bus, renewal);
        if (!state && renewal == UnitControl::Renewal::always) control_.outdate(), rest();
        if (state && policy().holds) manual_.arm_for_running(bus, unit_);
    }
    bool has_warnings() { return !present_watch().warnings().empty(); }
    void review_warnings(SystemdManager& bus, UnitState const& state, unsigned which) {
        std::string const warnings = warnings_about(bus, state);
        if (!bus.state(unit_)) return;  // A systemd that did not respond has named no problem.
        std::lock_guard const lock(watch_mutex_);
        if (watch_.number() == which && watch_.take_warnings(warnings)) context_.changed({ResourceState::online, warnings, true});
    }
    struct WatchHelpers {
        UnitDaemons daemons;
        UnitPatience patience;
    };
    void run_watch() {
        std::unique_ptr<SystemdManager> bus;
        WatchHelpers helpers{UnitDaemons(wake_fd_), UnitPatience(resource_.name, context_.guard)};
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
            if (bool const are_old = control_.claim_renewal(); are_old || (was_reloaded && policy().obeys && os::is_kept_unit(id))) {
                renew_drop_ins(*bus, are_old ? UnitControl::Renewal::always : UnitControl::Renewal::if_kept);
                id.clear();
            }
            UnitWatch watch = present_watch();  // taken first: what was seen before a start says nothing of what was started
            auto const state = bus->state(unit_);
            if (state && std::exchange(id, state->id).empty() && policy().obeys && enable_once(*bus, *state)) continue;
            if (state) {
                Instant const next_look = look(*bus, *state, watch, helpers);
                if (next_look == long_ago) continue;
                bus->deadline(next_look);
            }
            if (!state || !bus->wait_for_change(unit_, helpers.daemons.wake_fd())) {
                bus.reset();
                rest();
            }
        }
    }
    // Returns when to look again if systemd reports no change before.
    Instant look(SystemdManager& bus, UnitState const& state, UnitWatch& watch, WatchHelpers& helpers) {
        using enum WatchStep::Verdict;
        auto& [daemons, patience] = helpers;
        unsigned const which = watch.number();
        if (watch.phase() == UnitPhase::offline && !state.ended()) started_outside(bus, state, which);
        WatchStep::Verdict const verdict = follow(bus, state, watch);
        bool const awaits_run = verdict == between_runs || (verdict == restarting && !state.runs());
        if (patience.has_run_out(bus, state, awaits_run && policy().obeys)) ended_outside(state, which, "the unit's restart does not end");
        if (auto const works = patience.progress(state, verdict == restarting && policy().obeys)) tell_progress(*works, which);
        if (verdict == awaits_fix && change_.retry_is_due() && state.ended() && !state.job && !condition_.in_maintenance()) {
            (void)bus.reset_failed(unit_);
            bus.order_alone(unit_, true);
        }
        // A start that directly follows a person's stop erases the evidence of that stop.
        if (verdict == has_ended && policy().obeys && has_exited_cleanly(state))
            if (auto const again = bus.state(unit_); again && (again->job || again->runs())) return long_ago;
        if (verdict == has_ended) ended_outside(state, which, has_exited_cleanly(state) ? clean_exit() : how_it_ended(state));
        if (std::string const gone = daemons.follow(state, verdict == runs || verdict == has_ended ? which : 0); !gone.empty())
            ended_outside(state, which, fmt::format("the unit's daemon {} has exited", gone));
        if (verdict == runs && state.runs() && has_warnings()) review_warnings(bus, state, which);
        return std::min({daemons.next_look(), patience.next_look(),
                         verdict == awaits_fix ? boot_now() + std::chrono::seconds(1) : forever, has_warnings() ? boot_now() + unit_warning_pace : forever});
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
    UnitControl control_;
    FailedChange change_;
    // Only the actions use these three.
    Patience patience_ = Patience::none;
    int stop_signal_ = stop_signal_of(resource_);  // It is sent only once in a long stop.
    Instant armed_until_ = long_ago;  // Until then, the next start looks whether the unit was stopped since the clean-up after a failure.
    int wake_fd_ = -1;
    std::mutex watch_mutex_;  // It is also held while a change of watch_ is reported, so that no report follows the start of an action.
    UnitWatch watch_;
    std::atomic<bool> stopping_{false};
    std::thread watcher_;
};

}  // namespace

DriverPtr make_service_driver(ResourceSpec const& resource, DriverContext context) {
    return std::make_unique<Service>(resource, std::move(context));
}

}  // namespace clusterd
