// The guard's one loop; guard.hpp says in which order it looks at things, and why.
#include "clusterd/programs/guard/cgroup.hpp"
#include "clusterd/programs/guard/farewell.hpp"
#include "clusterd/programs/guard/freeze.hpp"
#include "clusterd/programs/guard/guard.hpp"
#include "clusterd/programs/guard/log.hpp"
#include "clusterd/programs/guard/notify.hpp"

#include <sys/epoll.h>
#include <sys/signalfd.h>
#include <sys/timerfd.h>
#include <cerrno>
#include <csignal>
#include <cstdlib>
#include <initializer_list>

namespace clusterd::guard {

Guard g;

namespace {

constexpr std::int64_t look_for_permit = 250 * ms;  // permit_began() comes at once; this is for a worker that dies before it
constexpr std::int64_t look_for_answers = 5 * ms;
constexpr std::int64_t stop_limit = 10 * second;  // what stops everything at the end of a leave takes less
constexpr std::int64_t after_last_stop = 30 * second;  // for a kill, if that stop fails, and for the handover
constexpr std::int64_t longest_stall = 180 * second;  // systemd gives its own services as long
constexpr std::int64_t new_worker_limit = 10 * second;  // so long a worker that isn't ready counts as being started

std::int64_t leave_limit() {
    std::uint64_t seconds = 90;
    if (char const* text = getenv("CLUSTERD_LEAVE_TIMEOUT_S")) {
        std::uint64_t given = 0;
        if (parse_number(text, 86400, given)) seconds = given;
    }
    return static_cast<std::int64_t>(seconds) * second;
}

// `reboot --force` replaces systemd with this program, which signals all processes at once, and waits 90 s for the last one.
bool systemd_has_ended() {
    char name[32] = "";
    return read_file("/proc/1/comm", name, sizeof name) > 0 && std::strcmp(name, "systemd-shutdow\n") == 0;
}

void leave_signal() {
    if (!g.finishing && systemd_has_ended()) {
        log(Level::warning, "systemd has ended, so nothing can be stopped in order: killing all resources now");
        begin_finish(1);
        return;
    }
    if (g.leaving) {
        if (g.finishing) return;
        log(Level::warning, "received a second stop signal: killing all resources now");
        begin_finish(1);
        return;
    }
    log(Level::notice, "leaving the cluster: groups move to the other node or go offline");
    g.leaving = true;
    g.reload_wanted = false;  // the new version wouldn't know
    std::int64_t const limit = leave_limit();
    g.leave_until = boot_now() + limit;
    Text<128> text;  // the unit's own TimeoutStopSec is for the usual one
    text.add("STOPPING=1\nSTATUS=Leaving the cluster\nEXTEND_TIMEOUT_USEC=%lld", static_cast<long long>((limit + stop_limit) / 1000));
    tell_systemd(text.s);
    send_leave();
}

// A resource that is stopping gets its whole offline-timeout, unless the administrator has set a limit for the leave.
void extend_leave_for_stops(std::int64_t now) {
    if (!g.leaving || g.finishing || g.left || g.leave_until > now + after_last_stop) return;
    if (g.shared->stops_until_s.load() * second <= now || getenv("CLUSTERD_LEAVE_TIMEOUT_S")) return;
    g.leave_until = now + after_last_stop + second;
    Text<64> text;
    text.add("EXTEND_TIMEOUT_USEC=%lld", static_cast<long long>((g.leave_until - now + stop_limit) / 1000));
    notify(text.s);  // repeated every second, so a lost one does no harm
}

void reload_signal() {
    if (g.leaving || g.finishing || g.reload_wanted) return;
    if (!key_file_is_safe(g.options.key.s, "The reload is refused, and clusterd keeps running")) return;  // No new worker would start.
    g.reload_wanted = true;
    g.reload_until = boot_now() + 10 * second;
    Text<64> text;
    timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    text.add("RELOADING=1\nMONOTONIC_USEC=%lld", static_cast<long long>(now.tv_sec) * 1000000 + now.tv_nsec / 1000);
    tell_systemd(text.s);
}

void handle_signal() {
    signalfd_siginfo info;
    if (read(g.signal_fd, &info, sizeof info) != sizeof info) return;
    switch (info.ssi_signo) {
        case SIGCHLD:
            reap_children();
            break;
        case SIGTERM:
        case SIGINT:
            leave_signal();
            break;
        case SIGHUP:
            reload_signal();
            break;
        default:
            break;
    }
}

// clusterd-watch.service ends a guard that is silent for `limit` while the machine runs. A limit of 0 ends that watch.
// False if that unit does not run.
bool tell_watch_unit(std::int64_t limit) {
    Path path;
    path.add("%s/watch", g.options.run_dir.s);
    int const pipe = open(path.s, O_WRONLY | O_NONBLOCK | O_CLOEXEC);
    if (pipe < 0) return false;
    bool const is_told = dprintf(pipe, "%d %lld\n", getpid(), static_cast<long long>(limit / second)) > 0;
    close(pipe);
    return is_told;
}

// A stall that the permit allows must not make systemd end clusterd, nor one that frozen resources would outlast.
void feed_systemd(std::int64_t now, bool outlasts_stalls) {
    static bool was_long = false;
    notify("WATCHDOG=1");
    std::int64_t const stall = outlasts_stalls ? longest_stall : g.permit_end - now;
    bool const is_long = stall > g.watchdog / 2;
    if (!is_long && !was_long) return;
    was_long = is_long;
    Text<64> text;
    text.add("WATCHDOG_USEC=%lld", static_cast<long long>((is_long ? stall + g.watchdog / 2 : g.watchdog) / 1000));
    notify(text.s);
}

void tell_watchdog(std::int64_t now) {
    if (g.watchdog == 0 || now < g.watchdog_at) return;
    std::uint64_t const alive = g.shared->alive.load(std::memory_order_relaxed);
    bool const restarting = g.worker.pid == 0 || (!g.worker.ready && now - g.worker.started < new_worker_limit);
    static int missed = 0;  // The guard has run meanwhile, so it is the worker that hangs, and not the machine.
    missed = alive != g.alive_seen || restarting || g.finishing ? 0 : missed + 1;
    std::int64_t const permit_left = g.permit_end - now;
    bool const freezes = would_freeze_all();
    bool const is_watched = tell_watch_unit(!freezes ? 0 : permit_left > g.watchdog / 2 ? permit_left + g.watchdog / 2 : g.watchdog);
    if (missed == 0) feed_systemd(now, freezes && is_watched);
    if (missed >= 2 && freezes && now >= g.permit_end) notify("WATCHDOG=trigger");
    g.alive_seen = alive;
    g.watchdog_at = now + g.watchdog / 2;
}

// A re-execution waits for answers that are owed (they would be lost), but not for long.
bool may_reexec(std::int64_t now) {
    if (!g.reload_wanted) return false;
    if (any_frozen()) give_up_freeze("clusterd is being reloaded");
    if (now > g.reload_until) return true;
    for (Process const& process : g.processes)
        if (process.pid && process.error_fd >= 0) return false;
    return !any_owed() && !g.stop.active && g.untold.empty();
}

// The process table may be full for an instant, and the permit goes on for less than a second.
void try_to_start_worker(std::int64_t now) {
    static std::int64_t pause = 0;
    pause = start_worker() ? 0 : pause == 0 ? 10 * ms : pause < second ? 2 * pause : second;
    g.worker.start_at = now + pause;
}

void do_what_is_due(std::int64_t now) {
    end_late_units(now);
    kill_banned_guests(now);
    look_at_stop(now);
    watch_frozen(now);
    tend_watchdog(now);
    pay_owed(now);
    if (g.worker.pid == 0 && !g.finishing && now >= g.worker.start_at) try_to_start_worker(now);
    if (!g.untold.empty() && notify(g.untold.s)) g.untold.set("");
    tell_watchdog(now);
    extend_leave_for_stops(now);
    if (g.leaving && !g.finishing && now > g.leave_until) {
        if (!g.left) log(Level::error, "the clean shutdown did not finish in time: killing all resources now");
        begin_finish(g.left ? 0 : 1);
    }
    if (may_reexec(now)) {
        reexec();
        g.reload_wanted = false;  // it failed, and was logged: all goes on as before
        tell_systemd("READY=1");
    }
    if (g.finishing && !g.stop.active) {
        bool const in_vain = g.worker.pid != 0 && now > g.finishing_since + kill_limit;
        if (in_vain) log(Level::error, "the clusterd-worker process (pid %d) can't be killed: the process is blocked on a device or network filesystem that does not respond. clusterd exits without waiting for the process", g.worker.pid);
        g.finished = g.worker.pid == 0 || in_vain;
    }
    if (g.finishing && g.stop.active &&
        g.stop.reported) {  // what can't be ended can't be waited for: systemd and the next start go on
        g.exit_code = 1;
        g.finished = true;
    }
}

std::int64_t next_look(std::int64_t now) {
    std::int64_t at = now + look_for_permit;
    auto const by = [&at](std::int64_t when) {
        if (when < at) at = when;
    };
    if (g.permit_seen) by(g.permit_end - kill_budget());
    if (g.stop.active) by(g.stop.look_again);
    by(next_feeding(at));
    by(next_guest_search());
    if (any_owed() || g.reload_wanted) by(now + look_for_answers);
    if (g.worker.pid == 0 && !g.finishing) by(g.worker.start_at);
    if (g.watchdog) by(g.watchdog_at);
    if (g.leaving && !g.finishing) by(g.leave_until);
    return at;
}

void arm_timer(std::int64_t at) {
    if (at < 1) at = 1;  // 0 would disarm it; the past fires at once
    itimerspec spec{};
    spec.it_value.tv_sec = at / second;
    spec.it_value.tv_nsec = at % second;
    timerfd_settime(g.timer_fd, TFD_TIMER_ABSTIME, &spec, nullptr);
}

}  // namespace

bool watch(int fd, std::uint32_t type, int slot) {
    epoll_event event{};
    event.events = EPOLLIN;
    event.data.u64 = static_cast<std::uint64_t>(type) << 32 | static_cast<std::uint32_t>(slot);
    if (epoll_ctl(g.epoll_fd, EPOLL_CTL_ADD, fd, &event) == 0) return true;
    log(Level::error, "epoll: %s", strerror(errno));
    return false;
}

bool set_up_loop() {
    sigset_t set;
    sigemptyset(&set);
    for (int s : {SIGCHLD, SIGTERM, SIGINT, SIGHUP}) sigaddset(&set, s);
    sigprocmask(SIG_BLOCK, &set, nullptr);
    signal(SIGPIPE, SIG_IGN);
    g.signal_fd = signalfd(-1, &set, SFD_CLOEXEC | SFD_NONBLOCK);
    g.timer_fd = timerfd_create(CLOCK_BOOTTIME, TFD_CLOEXEC | TFD_NONBLOCK);
    g.epoll_fd = epoll_create1(EPOLL_CLOEXEC);
    if (g.signal_fd < 0 || g.timer_fd < 0 || g.epoll_fd < 0) {
        log(Level::error, "cannot set up signalfd, timerfd or epoll: %s; clusterd was not started", strerror(errno));
        return false;
    }
    g.watchdog = watchdog_interval();
    g.watchdog_at = boot_now();
    return watch(g.signal_fd, watched_signal, 0) && watch(g.timer_fd, watched_timer, 0);
}

void unwatch(int fd) {
    epoll_ctl(g.epoll_fd, EPOLL_CTL_DEL, fd, nullptr);
}

void tell_systemd(char const* lines) {
    g.untold.set(notify(lines) ? "" : lines);  // the newest is what counts
}

void begin_finish(int exit_code) {
    if (g.finishing) return;
    g.finishing = true;
    g.finishing_since = boot_now();
    g.reload_wanted = false;
    g.exit_code = exit_code;
    kill_worker();
    give_up_freeze("clusterd is exiting");
    if (g.stop.active) kill_everything();  // That stop has spared servers so far.
    begin_stop("clusterd is exiting");
}

int run_loop() {
    reap_children();
    while (!g.finished) {
        std::int64_t now = boot_now();
        enforce_permit(now);
        do_what_is_due(now);
        if (g.finished) break;
        arm_timer(next_look(now));
        epoll_event event;  // one at a time: what it leads to may close what a second one would be about
        int const n = epoll_wait(g.epoll_fd, &event, 1, -1);
        enforce_permit(boot_now());  // we may have slept, or been stopped, for any time
        if (n != 1) continue;
        int const slot = static_cast<int>(event.data.u64 & 0xffffffffu);
        switch (static_cast<Watched>(event.data.u64 >> 32)) {
            case watched_signal:
                handle_signal();
                break;
            case watched_timer: {
                std::uint64_t times;
                (void)!read(g.timer_fd, &times, sizeof times);
                break;
            }
            case watched_client:
                handle_message(slot);
                break;
            case watched_start:
                handle_start(slot);
                break;
            case watched_feeder:  // heard at the next turn
                break;
        }
    }
    if (!g.stop.active) disarm_watchdog(true);  // else something is left: it is for the device, now
    if (!g.cgroup.empty()) remove_cgroup(g.cgroup.s);
    if (g.left || !g.was_ready) take_recorded_cgroup();  // The peer knows already, or has never heard of this process.
    return g.exit_code;
}

}  // namespace clusterd::guard
