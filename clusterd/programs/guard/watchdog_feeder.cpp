// See watchdog_feeder.hpp.
#include "clusterd/programs/guard/watchdog_feeder.hpp"

#include <linux/watchdog.h>
#include <poll.h>
#include <sched.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/sysmacros.h>
#include <cerrno>

namespace clusterd::guard {

namespace {

constexpr std::int64_t stale = second;  // an order that old says nothing about now: all of this stood still meanwhile
constexpr std::int64_t busy_limit = 2 * second;  // the feeder before this one may not be through
constexpr int orders = 3;

// Nothing else stays open: it would hold the guard's lock and sockets for as long as its device hangs.
void keep_only(int socket) {
    if (socket != orders) dup2(socket, orders);
    syscall(SYS_close_range, 0u, 2u, 0u);
    if (syscall(SYS_close_range, 4u, ~0u, 0u) != 0)  // before 5.9
        for (int fd = 0; fd < 4096; ++fd)
            if (fd != orders) close(fd);
}

// Or -1. Left early where the guard is gone, or wants it no more.
int open_device(FeederStart const& start) {
    std::int64_t const until = boot_now() + busy_limit;
    for (;;) {
        int const fd = open(start.path, O_WRONLY | O_CLOEXEC | O_NOCTTY);
        if (fd >= 0 || errno != EBUSY || (!start.ticks && boot_now() > until)) return fd;
        pollfd order{orders, POLLIN, 0};
        if (poll(&order, 1, 100) > 0) _exit(0);
    }
}

// Sets the shortest time-out from `seconds` on that the device has, and returns it; or -1. Some drivers round up, others (iTCO_wdt) refuse.
int set_timeout(int device, int seconds) {
    constexpr int longest_tried = 120;
    int timeout = 0;
    for (int wanted = seconds; wanted == seconds || wanted <= longest_tried; ++wanted) {
        timeout = wanted;
        if (ioctl(device, WDIOC_SETTIMEOUT, &timeout) == 0) return timeout;
        if (errno != EINVAL) break;
    }
    return ioctl(device, WDIOC_GETTIMEOUT, &timeout) == 0 ? timeout : -1;
}

// With `nowayout`, nothing stops the timer once the device has been opened.
bool has_no_way_out(int device) {
    struct stat node {};
    if (fstat(device, &node) != 0) return false;
    Path path;
    if (node.st_rdev == makedev(10, 130)) path.set("/sys/class/watchdog/watchdog0/nowayout");  // /dev/watchdog is its older name
    else path.add("/sys/dev/char/%u:%u/nowayout", major(node.st_rdev), minor(node.st_rdev));
    char value[8];
    return read_file(path.s, value, sizeof value) > 0 && value[0] == '1';
}

void close_without_reset(int device) {
    (void)!write(device, "V", 1);  // watchdog-api.rst, "Magic Close feature"
    close(device);
}

int arm(FeederStart const& start, Armed& armed) {
    Line& why = armed.why;
    char const* const path = start.path;
    int const device = open_device(start);
    if (device < 0) {
        why.add("%s can't be opened: %s%s", path, strerror(errno), errno == EBUSY ? " (another program is using the watchdog, for example watchdogd, or systemd with RuntimeWatchdogSec=)" : errno == ENOENT ? " (if this machine has no hardware watchdog, run: modprobe softdog)" : "");
        return -1;
    }
    watchdog_info info{};
    if (ioctl(device, WDIOC_GETSUPPORT, &info) != 0) {
        why.add("%s is not a watchdog device: %s", path, strerror(errno));
        close(device);
        return -1;
    }
    int const timeout = set_timeout(device, start.seconds);
    armed.stoppable = !has_no_way_out(device);
    // The default of 2 s is below the minimum of common chips. And to refuse a device that can't be stopped would reset the machine.
    constexpr int always_accepted = 5;
    if (timeout < 1 || (timeout > start.seconds && timeout > always_accepted && armed.stoppable)) {
        if (timeout < 1)
            why.add("%s: the watchdog's timeout can be neither set nor read", path);
        else
            why.add("%s can't be set to less than %d s, but %d s are configured. Set timeout=\"%ds\" or more", path, timeout, start.seconds, timeout);
        close_without_reset(device);
        return -1;
    }
    armed.seconds = timeout;
    armed.stops_at_close = armed.stoppable && (info.options & WDIOF_MAGICCLOSE) == 0;
    std::memcpy(armed.identity, info.identity, sizeof info.identity);
    return device;
}

void feed(int device) {
    // Where there is no such request any write feeds it; elsewhere one would take back the V of a magic close.
    if (ioctl(device, WDIOC_KEEPALIVE, nullptr) != 0 && (errno == ENOTTY || errno == EOPNOTSUPP)) (void)!write(device, "", 1);
}

[[noreturn]] void run(FeederStart const& start, int socket, int policy, sched_param priority) {
    prctl(PR_SET_NAME, feeder_name);
    keep_only(socket);
    sched_setscheduler(0, policy, &priority);  // as the guard's: a starved machine isn't dead
    mlockall(MCL_CURRENT);  // copies of its own also free the guard from making some when it is urgent
    Armed armed;
    int const device = arm(start, armed);
    send(orders, &armed, sizeof armed, MSG_NOSIGNAL);
    while (device >= 0) {
        std::int64_t order = 0;
        ssize_t const n = recv(orders, &order, sizeof order, 0);
        if (n < 0 && errno == EINTR) continue;
        if (n != sizeof order) break;
        if (order == disarm_order) {
            close_without_reset(device);
            break;
        }
        if (boot_now() - order < stale) feed(device);
        send(orders, &order, sizeof order, MSG_NOSIGNAL);
    }
    _exit(0);
}

}  // namespace

int start_feeder(FeederStart const& start) {
    int ends[2];
    if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends) != 0) return -1;
    sched_param priority{};
    sched_getparam(0, &priority);
    int const policy = sched_getscheduler(0);
    pid_t const child = fork();
    if (child == 0) run(start, ends[1], policy, priority);
    int const error = errno;
    close(ends[1]);
    if (child > 0) return ends[0];
    close(ends[0]);
    errno = error;
    return -1;
}

}  // namespace clusterd::guard
