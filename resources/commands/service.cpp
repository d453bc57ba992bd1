// See service.hpp.
#include "resources/commands/service.hpp"

#include "clusterd/core/model/warm.hpp"
#include "clusterd/platform/guard/client.hpp"
#include "config/attributes.hpp"
#include "clusterd/platform/os/apparmor_denials.hpp"
#include "clusterd/platform/os/clock.hpp"
#include "clusterd/platform/os/systemd_manager.hpp"
#include "clusterd/platform/os/unit_journal.hpp"
#include "resources/commands/manual_stop.hpp"
#include "resources/commands/package_reconfiguration.hpp"
#include "resources/commands/triggered_unit.hpp"
#include "resources/commands/unit_condition.hpp"
#include "resources/commands/unit_daemons.hpp"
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
std::string supervision_drop_in(UnitState const& state, std::string const& dependency) {
    std::string text = "# Written by clusterd, which starts and stops this unit; removed when its configuration has the unit no longer.\n[Unit]\nStartLimitIntervalSec=0\n" + dependency;
    if (!is_trigger_unit(state.id)) text += "[Service]\nRestart=no\n";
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
    }
    ~Service() override {
        stopping_ = true;
        wake();
        if (watcher_.joinable()) watcher_.join();
        if (wake_fd_ >= 0) close(wake_fd_);
        give_back_restart();
    }

    DriverOutcome probe(Instant deadline) override {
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
        if (holds_.exchange(can_be_held(resource)) == can_be_held(resource)) return;
        drop_ins_are_old_ = true;
        wake();
    }

    DriverOutcome admit(Instant deadline, bool held) {
        unwatch();
        auto bus = SystemdManager::connect(deadline);
        if (!bus) return failed(bus.error());
        auto const before = take_control(**bus);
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
        auto const started = order(*bus, deadline, &Service::start_unit);
        auto const after = (*bus)->state(unit_);
        if (!after) return failed_with(after.error());
        if ((*bus)->last_job_result() == "canceled" && is_stopped_by_hand(**bus, *after)) return watch_held(**bus, *after);
        if (!started || !after->runs()) {
            has_failed_ = true;
            std::string const how = after->ended() ? say(how_it_ended(*after)) : started ? say("the unit's state is " + after->active + " after the start") : started.error();
            std::string const logged = os::last_messages_of_unit(after->id, began);
            return failed_with(fmt::format("{}{}{}; see journalctl -u {}", how, logged.empty() ? "" : " (the unit logged: " + logged + ")",
                                           os::remark_on_denial_since(began), unit_));
        }
        if (!after->cgroup.empty() && after->cgroup != group) {  // a slice of its own making
            if (auto const owned = context_.guard.own_cgroup(resource_.name, after->cgroup, true); !owned) return failed(owned.error());
        }
        return watch_online(**bus, *after);
    }

    DriverOutcome stop(Instant deadline) override {
        unwatch();
        condition_.forbid_start();  // first, or a client of its socket would start it again
        auto bus = SystemdManager::connect(deadline);
        if (!bus) return unknown(bus.error());
        if (stray_) [[maybe_unused]] auto const restored = take_control(**bus);  // its drop-in may have been removed
        auto const stopped = order(*bus, stray_ ? std::min(deadline, boot_now() + stray_stop_timeout) : deadline, &Service::stop_units);
        (*bus)->deadline(deadline);
        DriverOutcome outcome = settle(**bus, stopped ? std::string() : stopped.error());
        if (outcome.state != ResourceState::offline) return outcome;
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

    Result<Done> start_unit(SystemdManager& bus) const {
        std::string_view const mode = manual_.start_mode(bus, unit_);
        if (holds_ && mode != "replace") manual_.arm(bus);
        return bus.start(unit_, mode.data());
    }
    Result<Done> stop_units(SystemdManager& bus) const {
        if (!is_trigger_unit(unit_)) return bus.stop(unit_, stop_signal_of(resource_));
        auto const state = bus.state(unit_);
        if (!state) return Error{state.error()};
        auto const triggered = triggered_by_it(bus, *state);
        auto const stopped = bus.stop(unit_);
        return stopped && triggered ? bus.stop(triggered->to_stop, stop_signal_of(resource_)) : stopped;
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
        begin_watch(watched_, warnings, Intervention::none, state.started);
        if (holds_) ManualStop::show_in_wrapper(bus, state.id, true);
        return {ResourceState::online, warnings, true};
    }
    // The unit may run here, but only an administrator starts it.
    DriverOutcome watch_held(SystemdManager& bus, UnitState const& state) {
        auto const named = name_to_guard(bus, state);
        if (auto const allowed = named ? condition_.allow_start(true) : named; !allowed) return failed(allowed.error());
        begin_watch(watched_, {}, Intervention::stopped);
        return {.state = ResourceState::online, .message = {}, .intervention = Intervention::stopped};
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
    DriverOutcome settle(SystemdManager& bus, std::string const& why) const {
        auto state = bus.state(unit_);
        if (!state) return unknown_with(state.error());
        auto left = context_.guard.count(resource_.name);
        if (!left) return unknown(left.error());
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
        return disowned();
    }

    static std::string how_it_ended(UnitState const& s) {
        bool const killed = s.main_code == CLD_KILLED || s.main_code == CLD_DUMPED;
        // Result= doesn't tell all: a unit that may fail (ExecStart=-, as PostgreSQL's) calls any end a success, and an ExecStop= that fails
        // after it an exit code. A signal that a stop may send is an order.
        bool const by_force = killed && s.main_status != SIGTERM && s.main_status != SIGINT && s.main_status != SIGHUP && s.main_status != SIGPIPE;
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
    Result<UnitState> take_control(SystemdManager& bus) const {
        static std::atomic<int> writers{0};  // the drivers of this host that may be about to need a reload
        bool changed = false;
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
        if (!state) return state;
        for (Result<bool> const& written : {holds_ ? manual_.install(state->id) : Result<bool>(manual_.uninstall()),
                                            take_restart(supervision_drop_in(*state, holds_ ? manual_.dependency() : "")), confine_triggered(bus, *state),
                                            warm_ ? Result<bool>(condition_.uninstall(state->id)) : condition_.install(state->id)}) {
            changed = changed || !written || *written;
            if (!written) return Error{say(written.error())};
        }
        return state;
    }

    // True if a file has changed.
    Result<bool> confine_triggered(SystemdManager& bus, UnitState const& state) const {
        auto const triggered = triggered_by_it(bus, state);
        if (!triggered) return false;
        return warm_ ? Result<bool>(condition_.uninstall(triggered->id)) : condition_.confine_restarts(triggered->id, triggered->has_own_root);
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
        if (!warm_) begin_watch(watched_offline_);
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
        if (watched_offline_ != which) return;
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
    // A unit of Type=simple has started before its program can complain. The log of a unit that was killed explains nothing.
    static std::string last_words(UnitState const& state) {
        if (state.result != "exit-code" && state.result != "core-dump") return {};
        auto const since = std::chrono::system_clock::now() - std::chrono::seconds(5);
        std::string logged = os::last_messages_of_unit(state.id, since);
        if (logged.empty()) {  // The journal may be a moment behind systemd.
            std::this_thread::sleep_for(std::chrono::milliseconds(20));
            logged = os::last_messages_of_unit(state.id, since);
        }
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
    // Follows `systemctl stop`, `start` and `restart`. While one of them is in effect, the unit's state is no failure.
    Intervention follow_administrator(SystemdManager& bus, UnitState const& state, unsigned which) {
        std::unique_lock lock(watch_mutex_);
        Intervention const before = intervention_;
        bool const was_restarted = state.runs() && started_ != 0 && state.started != 0 && state.started != started_;
        lock.unlock();
        bool const is_up = state.runs() && state.job_type != "stop" && state.job_type != "restart";
        Intervention next = before == Intervention::stopped && !is_up ? before : Intervention::none;
        if (next == Intervention::none && !is_up && holds_ && undeliberate_ != which && manual_.was_ordered(bus, state)) {
            if (manual_.is_deliberate(bus, state)) next = Intervention::stopped;
            else undeliberate_ = which;
        }
        if (next == Intervention::none && !is_up && (state.job_type == "restart" || state.job_type == "start")) next = Intervention::restarting;
        lock.lock();
        if (watched_ != which) return next;
        auto const tell = [this](Intervention now) { context_.changed({.state = ResourceState::online, .message = warnings_, .intervention = intervention_ = now}); };
        if (next != before && (next == Intervention::stopped || before == Intervention::stopped)) (void)condition_.allow_start(next == Intervention::stopped);
        if (was_restarted && is_up && before == Intervention::none) tell(Intervention::restarting);
        if (next != intervention_ && (is_up || next != Intervention::none)) tell(next);
        if (is_up) started_ = state.started;
        return next;
    }
    void renew_drop_ins(SystemdManager& bus) {
        bus.deadline(boot_now() + std::chrono::seconds(30));
        auto const state = take_control(bus);
        if (!state) drop_ins_are_old_ = true;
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
        while (!stopping_) {
            if (!bus) {
                auto made = SystemdManager::connect(boot_now() + std::chrono::seconds(2));
                if (!made) {
                    rest();
                    continue;
                }
                bus = std::move(*made);
            }
            bus->deadline(boot_now() + std::chrono::seconds(2));
            std::uint64_t times;
            [[maybe_unused]] ssize_t const n = read(wake_fd_, &times, sizeof times);
            if (stopping_) return;
            if (drop_ins_are_old_.exchange(false)) renew_drop_ins(*bus);
            unsigned which = watched_;  // taken first: what was seen before a start says nothing of what was started
            unsigned const offline = watched_offline_;
            auto const state = bus->state(unit_);
            if (state && !state->ended() && offline != 0) started_outside(*bus, *state, offline);
            Intervention const intervention = state && which != 0 ? follow_administrator(*bus, *state, which) : Intervention::none;
            if (intervention != Intervention::none) which = 0;
            if (state && reconfiguration.follow(*bus, unit_, intervention == Intervention::stopped)) continue;
            // While systemd has a job for it, it isn't over: a package's upgrade restarts what it brings. The checks go on meanwhile.
            if (state && !state->runs() && !state->job && which != 0) ended_outside(*state, which, how_it_ended(*state));
            if (state)
                if (std::string const gone = daemons.follow(*state, which); !gone.empty()) ended_outside(*state, which, fmt::format("the unit's daemon {} has exited", gone));
            if (state && state->runs() && which != 0 && has_warnings()) review_warnings(*bus, *state, which);
            bus->deadline(std::min({daemons.next_look(), reconfiguration.next_look(), has_warnings() ? boot_now() + unit_warning_pace : forever}));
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
    std::atomic<bool> drop_ins_are_old_{false};  // That has changed.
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
    unsigned watches_ = 0;
    std::atomic<bool> stopping_{false};
    std::thread watcher_;
};

}  // namespace

DriverPtr make_service_driver(ResourceSpec const& resource, DriverContext context) {
    return std::make_unique<Service>(resource, std::move(context));
}

}  // namespace clusterd
