// Enforces the permit's end: the guard's reason to be. See guard.hpp for the promise.
//
// Order of the stop: kill first (nothing can delay a signal), then take the addresses off (rtnetlink may have to wait for a lock
// that others hold), then look until everything has ended. What escapes by forking is caught by the next look.
#include "clusterd/programs/guard/address.hpp"
#include "clusterd/programs/guard/cgroup.hpp"
#include "clusterd/programs/guard/freeze.hpp"
#include "clusterd/programs/guard/guard.hpp"
#include "clusterd/programs/guard/log.hpp"
#include "clusterd/programs/guard/proctree.hpp"
#include "clusterd/programs/guard/watchdog_feeder.hpp"

#include <cerrno>
#include <csignal>

namespace clusterd::guard {

std::int64_t kill_budget() {
    std::int64_t const k = g.shared->kill_ns.load(std::memory_order_acquire);
    return k < 0 ? 0 : (k > 600 * second ? 600 * second : k);  // the most that the configuration allows
}

void kill_everything() {
    for (Host& host : g.hosts) {
        if (host.pid == 0) continue;
        host.dying = true;
        kill(host.pid, SIGKILL);  // not reaped yet, so the number is still its own
    }
    kill_unspared_cgroups();
    kill_units();
    for (Process const& process : g.processes) {
        if (process.pid == 0 || !process.running || is_spared(process)) continue;
        kill(-process.pid, SIGKILL);
        kill(process.pid, SIGKILL);
    }
}

namespace {

// Two that have nothing to do with resources, end by themselves, and can't be ended while their device hangs: who touches the quorum disk (a worker that
// is gone leaves it to us), and who feeds the watchdog.
bool may_wait_for_a_device(pid_t pid) {
    char path[32], name[32];
    std::snprintf(path, sizeof path, "/proc/%d/comm", pid);
    long const size = read_file(path, name, sizeof name);
    if (size > 0) name[size - 1] = 0;
    return size > 0 && (std::strcmp(name, disk_process_name) == 0 || std::strcmp(name, feeder_name) == 0);
}

int kill_descendants() {
    int n = 0;
    for_each_descendant(
        getpid(), g.worker.pid,
        [](Running const& process, void* context) {
            bool const ends_mounts = ends_a_mount(process.pid) || ends_a_mount(process.parent);  // and who looks for users on its behalf
            bool const ends_objects = ends_an_object(process.pid) || ends_an_object(process.parent);
            if (ends_mounts || ends_objects || may_wait_for_a_device(process.pid) || must_stay_for_a_container(process.pid)) return;
            signal_exactly(process, SIGKILL);
            ++*static_cast<int*>(context);
        },
        &n, is_spared_child);
    return n + end_cron_jobs();
}

// A host that was killed amid adding one may add it yet: the kernel ends a process between two of its calls.
bool a_host_lives() {
    for (Host const& host : g.hosts)
        if (host.pid) return true;
    return false;
}

void drop_addresses() {
    for (OwnedAddress& owned : g.addresses) {
        if (owned.address.empty()) continue;
        Removed const removed = remove_address(owned.address.s, owned.interface.s);
        if (removed == Removed::was_not_there && a_host_lives()) continue;
        if (removed == Removed::failed) {
            if (!g.stop.reported)
                log(Level::error, "address %s on %s can't be removed: %s", owned.address.s, owned.interface.s, strerror(errno));
            continue;
        }
        Name const resource = owned.resource;
        owned = {};
        record(resource.s);
    }
}

// What has not ended, for people; empty = everything has.
Line what_is_left() {
    Line left;
    for (Host const& host : g.hosts)
        if (host.pid) left.add("%sagent host %s (pid %d)", left.empty() ? "" : ", ", host.name.s, host.pid);
    for (Process const& process : g.processes)
        if (process.pid && process.running && !is_spared(process))
            left.add("%s%s of %s (pid %d)", left.empty() ? "" : ", ", process.role.s, process.resource.s, process.pid);
    if (left.empty() && unspared_cgroups_populated()) left.add("processes in %s", g.cgroup.s);
    name_running_units(left);
    // After the processes: one of them may just have mounted it. It leaves mountinfo before the kernel is done with it: the child tells.
    for (OwnedMount const& owned : g.mounts)
        if (!owned.point.empty() && !is_frozen(owned.resource.s) && (owned.child != 0 || is_mounted(owned.device))) left.add("%sfilesystem %s", left.empty() ? "" : ", ", owned.point.s);
    name_remaining_objects(left);
    for (OwnedAddress const& owned : g.addresses)
        if (!owned.address.empty()) left.add("%saddress %s on %s", left.empty() ? "" : ", ", owned.address.s, owned.interface.s);
    return left;
}

void answer_stop(char const* error) {
    for (Owed& owed : g.owed) {
        if (owed.id == 0 || owed.message != Message::emergency_stop) continue;
        answer(owed.client, owed.id, error);
        owed = {};
    }
}

void report_unproven(Line const& left) {
    g.stop.reported = true;
    g.stop.proven = false;
    g.shared->emergency_unproven.fetch_add(1);
    log(Level::error, "emergency stop: after 5 s, the following could not be confirmed as stopped: %s", left.s);
    Line text;
    text.add("could not be confirmed as stopped: %s", left.s);
    answer_stop(text.s);
    g.stop.reason = text;
    send_emergency_done();
}

void stop_is_done(std::int64_t now) {
    g.stop.active = false;
    g.stop.proven = true;
    g.shared->emergency_done_ns.store(now);
    long const took_us = static_cast<long>((now - g.stop.begun) / 1000);
    char const* const done = any_frozen() ? "frozen or stopped" : "stopped";
    if (!g.finishing)
        log(Level::warning, "emergency stop: all resources were %s in %ld.%03ld ms", done, took_us / 1000, took_us % 1000);
    for (Process const& process : g.processes)
        if (process.pid) record(process.resource.s);
    forget_ended(nullptr);
    forget_ended_objects();
    if (g.finishing) forget_mounts();  // no driver comes any more to say that they are offline
    g.stop.reason.add("; all resources were %s in %ld.%03ld ms", done, took_us / 1000, took_us % 1000);
    answer_stop(nullptr);
    send_emergency_done();
}

// A standby's permit ends each time its peer dies, just before it is to take over: its agent hosts, which have looked ahead, must
// not be killed then, nor what only looks. Only where both the worker and our own records say that nothing was ever begun.
bool nothing_to_stop() {
    if (g.shared->idle.load(std::memory_order_acquire) != 1 || any_armed() || any_object_may_run()) return false;
    for (Process const& process : g.processes)
        if (process.pid && role_needs_permit(process.role.s)) return false;
    for (OwnedAddress const& owned : g.addresses)
        if (!owned.address.empty()) return false;
    for (OwnedMount const& owned : g.mounts)
        if (!owned.point.empty()) return false;
    return !any_unit_runs();
}

}  // namespace

bool permit_holds(std::int64_t now) {
    std::int64_t const end = g.shared->permit_end_ns.load(std::memory_order_acquire);
    return end > 0 && now < end - kill_budget();
}

void enforce_permit(std::int64_t now) {
    std::int64_t const end = g.shared->permit_end_ns.load(std::memory_order_acquire);
    if (permit_holds(now)) {
        g.permit_seen = true;
        g.permit_end = end;
        return;
    }
    // A permit that came and went between two looks counts as one that was seen.
    bool const had_one = g.permit_seen || (end > 0 && end > g.permit_end);
    if (end > g.permit_end) g.permit_end = end;
    g.permit_seen = false;
    if (!had_one || nothing_to_stop()) return;
    if (end <= 0)
        begin_stop("the permit was released");
    else if (now < end)
        begin_stop("the permit to run resources is about to expire and was not renewed");
    else
        begin_stop("the permit has expired");
}

void begin_stop(char const* reason) {
    if (g.stop.active) return;
    std::int64_t const now = boot_now();
    g.stop = {};
    g.stop.active = true;
    g.stop.begun = now;
    g.stop.pause = 2 * ms;
    g.stop.look_again = now + g.stop.pause;
    g.stop.reason.set(reason);
    g.shared->emergency_stops.fetch_add(1);
    g.shared->emergency_begun_ns.store(now);
    bool const has_frozen = freeze_listed(now);
    char const* const doing = any_frozen() ? "freezing or killing" : "killing";
    kill_everything();
    end_mounts();
    end_objects();
    if (!g.finishing && g.permit_end == 0)
        log(Level::warning, "emergency stop: %s; %s all resources", reason, doing);
    else if (!g.finishing) {
        long const left_ms = static_cast<long>((g.permit_end - now) / ms);
        log(Level::warning, "emergency stop: %s (%ld ms %s the expiry of the permit to run resources); %s all resources", reason,
            left_ms < 0 ? -left_ms : left_ms, left_ms < 0 ? "after" : "before", doing);
    }
    drop_addresses();
    kill_descendants();
    if (has_frozen) silence_frozen();
    look_at_stop(now);
}

static void look_and_kill_again(std::int64_t now) {
    Line left = what_is_left();
    if (left.empty()) {
        int const escaped = kill_descendants();
        if (escaped == 0) {
            stop_is_done(boot_now());
            return;
        }
        left.add("%d processes that left their process group", escaped);
    }
    if (now < g.stop.look_again) return;
    kill_everything();
    end_mounts();
    end_objects();
    drop_addresses();
    kill_descendants();
    if (!g.stop.reported && now - g.stop.begun > kill_limit) report_unproven(left);
    std::int64_t const longest = g.stop.reported ? second : 50 * ms;
    g.stop.pause = g.stop.pause * 2 > longest ? longest : g.stop.pause * 2;
    g.stop.look_again = now + g.stop.pause;
}

// A look reads all of /proc at real-time priority, and a killed process needs the processor to end. A stop that lasts therefore
// takes at most a quarter of the time.
void look_at_stop(std::int64_t now) {
    static std::int64_t rests_until = 0;
    bool const has_lasted = now - g.stop.begun > second;
    if (!g.stop.active || (has_lasted && now < rests_until)) return;
    look_and_kill_again(now);
    if (!has_lasted) return;
    std::int64_t const ended = boot_now(), rest = 3 * (ended - now);
    rests_until = ended + (rest < second ? rest : second);
    if (g.stop.look_again < rests_until) g.stop.look_again = rests_until;
}

}  // namespace clusterd::guard
