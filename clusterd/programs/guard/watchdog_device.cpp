// See watchdog_device.hpp.
#include "clusterd/programs/guard/watchdog_device.hpp"

#include "clusterd/programs/guard/guard.hpp"
#include "clusterd/programs/guard/log.hpp"
#include "clusterd/programs/guard/watchdog_feeder.hpp"

#include <poll.h>
#include <sys/socket.h>
#include <cerrno>

namespace clusterd::guard {

namespace {

constexpr std::int64_t late = 2 * second;

// Several chances within its time-out, and never so seldom that a short one is missed.
std::int64_t pace() {
    std::int64_t const quarter = g.dog.seconds * second / 4;
    return quarter < 500 * ms ? quarter : 500 * ms;
}

Path record_path() {
    Path path;
    path.add("%s/watchdog", g.options.run_dir.s);
    return path;
}

// A guard that is killed leaves it ticking: the next one must know, before any worker can tell.
void record() {
    Text<600> line;
    line.add("%s %d\n", g.dog.path.s, g.dog.wanted);
    int const fd = open(record_path().s, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    if (fd < 0) return;
    (void)!write(fd, line.s, std::strlen(line.s));
    close(fd);
}

void let_go_of_feeder() {
    if (g.dog.feeder < 0) return;
    unwatch(g.dog.feeder);
    close(g.dog.feeder);
    g.dog.feeder = -1;
    g.dog.ordered_at = 0;
}

bool begin(bool ticks) {
    g.dog.feeder = start_feeder({g.dog.path.s, g.dog.wanted, ticks});
    return g.dog.feeder >= 0 && watch(g.dog.feeder, watched_feeder, 0);
}

void refused(char const* why) {
    log(Level::error, "the watchdog isn't armed: %s", why);
    send_watchdog_armed(g.dog.path.s, 0, why);
    let_go_of_feeder();
    unlink(record_path().s);
    g.dog = {};
}

void armed(Armed const& said) {
    if (said.seconds < 1) return refused(said.why.s);
    Line caveat;
    if (!said.stoppable)
        caveat.add("%s cannot be disarmed (nowayout): stopping clusterd resets this machine after %d s. Load the watchdog driver with nowayout=0", g.dog.path.s, said.seconds);
    else if (said.stops_at_close)
        caveat.add("%s has no magic close feature, so the watchdog stops when clusterd is killed. The watchdog resets this machine only if clusterd hangs", g.dog.path.s);
    if (!caveat.empty()) log(Level::warning, "%s", caveat.s);
    if (said.seconds > g.dog.wanted) log(Level::notice, "watchdog %s does not support %d s, so the watchdog's shortest timeout of %d s is used", g.dog.path.s, g.dog.wanted, said.seconds);
    g.dog.stoppable = said.stoppable != 0;
    if (g.dog.seconds == 0)
        log(Level::notice, "watchdog %s (%s) is armed: the watchdog resets this machine %d s after clusterd stops feeding the watchdog", g.dog.path.s, said.identity, said.seconds);
    g.dog.seconds = said.seconds;
    g.dog.feed_at = 0;
    record();
    send_watchdog_armed(g.dog.path.s, said.seconds, caveat.s);
}

void hear() {
    while (g.dog.feeder >= 0) {
        Armed said;
        ssize_t const n = recv(g.dog.feeder, &said, sizeof said, MSG_DONTWAIT);
        if (n < 0 && (errno == EAGAIN || errno == EINTR)) return;
        if (n == sizeof said) {
            armed(said);
        } else if (n == sizeof(std::int64_t)) {  // a feeding is done
            if (g.dog.late) log(Level::notice, "watchdog %s responds again", g.dog.path.s);
            g.dog.late = false;
            g.dog.ordered_at = 0;
        } else if (g.dog.seconds == 0) {
            refused("the process that feeds the watchdog has exited");
        } else {
            let_go_of_feeder();  // somebody has killed it: the device ticks, and the next feeding is due to another one
        }
    }
}

void order_feeding(std::int64_t now) {
    if (g.dog.feeder < 0 && !begin(true)) return;
    if (g.dog.ordered_at == 0) {
        if (send(g.dog.feeder, &now, sizeof now, MSG_DONTWAIT | MSG_NOSIGNAL) == sizeof now) g.dog.ordered_at = now;
    } else if (!g.dog.late && now - g.dog.ordered_at > late) {
        g.dog.late = true;
        log(Level::error, "watchdog %s could not be fed for %d s: the watchdog driver is blocked, possibly on the management controller (BMC). This machine may be reset", g.dog.path.s,
            static_cast<int>((now - g.dog.ordered_at) / second));
    }
}

}  // namespace

void arm_watchdog(char const* path, int seconds) {
    if (g.dog.path == path && g.dog.wanted == seconds && g.dog.feeder >= 0) {
        if (g.dog.seconds > 0) send_watchdog_armed(path, g.dog.seconds, "");
        return;
    }
    bool const ours = g.dog.path == path;  // then who has it now will let go of it, however long that takes
    disarm_watchdog(false);
    g.dog.path.set(path);
    g.dog.wanted = seconds;
    if (begin(ours)) return;
    Line why;
    why.add("cannot start the process that feeds the watchdog: %s", strerror(errno));
    refused(why.s);
}

void disarm_watchdog(bool wait) {
    if (g.dog.path.empty()) return;
    if (g.dog.feeder < 0 && g.dog.seconds > 0) begin(true);
    if (g.dog.feeder >= 0) {
        send(g.dog.feeder, &disarm_order, sizeof disarm_order, MSG_DONTWAIT | MSG_NOSIGNAL);
        char last[sizeof(Armed)];
        pollfd end{g.dog.feeder, POLLIN, 0};
        ssize_t n = wait ? 1 : 0;
        while (n > 0 && poll(&end, 1, 5000) > 0) n = recv(g.dog.feeder, last, sizeof last, MSG_DONTWAIT);
        if (n > 0) log(Level::error, "watchdog %s can't be disarmed: the watchdog driver is blocked. This machine may be reset", g.dog.path.s);
        else if (!g.dog.stoppable) log(Level::error, "watchdog %s cannot be disarmed (nowayout): the watchdog resets this machine in %d s unless the watchdog is fed again", g.dog.path.s, g.dog.seconds);
        else if (g.dog.seconds > 0) log(Level::notice, wait ? "watchdog %s is disarmed" : "watchdog %s is no longer configured. The watchdog will be disarmed as soon as the driver responds", g.dog.path.s);
    }
    let_go_of_feeder();
    unlink(record_path().s);
    g.dog = {};
}

void tend_watchdog(std::int64_t now) {
    hear();
    if (g.dog.seconds == 0) return;
    // An emergency stop is active until all that it was for has ended, proven.
    bool const safe = permit_holds(now) || (!g.stop.active && !any_unit_runs());
    if (!safe) {
        if (now < g.dog.feed_at) return;
        if (!g.dog.withheld) {  // once is no reason for an alarm: a stop like that of every clean end takes milliseconds
            g.dog.withheld = true;
            g.dog.feed_at = now + pace();
            return;
        }
        if (!g.dog.starved) log(Level::error, "watchdog %s is not fed until all resources have stopped. If the resources do not stop, the watchdog resets this machine within %d s", g.dog.path.s, g.dog.seconds);
        g.dog.starved = true;
        return;
    }
    if (now < g.dog.feed_at && !g.dog.withheld) return;
    order_feeding(now);
    g.dog.withheld = g.dog.starved = false;
    g.dog.feed_at = now + pace();
}

std::int64_t next_feeding(std::int64_t never) { return g.dog.seconds == 0 || g.dog.starved ? never : g.dog.feed_at; }

void arm_recorded_watchdog() {
    char line[600], path[512];
    int seconds = 0;
    if (read_file(record_path().s, line, sizeof line) <= 0) return;
    if (std::sscanf(line, "%511s %d", path, &seconds) != 2 || seconds < 1) return;
    g.dog.path.set(path);
    g.dog.wanted = seconds;
    if (!begin(true)) log(Level::error, "watchdog %s, which an earlier clusterd armed, can't be fed: %s. The watchdog will reset this machine", path, strerror(errno));
}

}  // namespace clusterd::guard
