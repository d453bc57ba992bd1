// See systemd_manager.hpp.
#include "clusterd/platform/os/systemd_manager.hpp"

#include "clusterd/platform/os/clock.hpp"
#include "clusterd/platform/os/systemd_library.hpp"
#include "clusterd/platform/os/unit_files.hpp"

#include <fmt/format.h>

#include <poll.h>
#include <unistd.h>
#include <algorithm>
#include <array>
#include <atomic>
#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <map>
#include <mutex>
#include <utility>

namespace clusterd {
namespace {

constexpr char service[] = "org.freedesktop.systemd1";
constexpr char manager_path[] = "/org/freedesktop/systemd1";
constexpr char manager[] = "org.freedesktop.systemd1.Manager";
constexpr char unit_interface[] = "org.freedesktop.systemd1.Unit";
constexpr char service_interface[] = "org.freedesktop.systemd1.Service";
constexpr char socket_interface[] = "org.freedesktop.systemd1.Socket";
constexpr char timer_interface[] = "org.freedesktop.systemd1.Timer";

struct BusError {
    sd_bus_error e = SD_BUS_ERROR_NULL;
    ~BusError() { sd_bus_error_free(&e); }
    std::string say(int code) const { return e.message ? e.message : std::strerror(-code); }
};
struct Unref {
    void operator()(sd_bus_message* m) const { sd_bus_message_unref(m); }
};
using Message = std::unique_ptr<sd_bus_message, Unref>;

// Tests bring a manager of their own.
char const* address_for_tests() { return std::getenv("CLUSTERD_SYSTEMD_ADDRESS"); }

int open_private(sd_bus*& bus, char const* address) {
    int r = sd_bus_new(&bus);
    if (r >= 0) r = sd_bus_set_address(bus, address);
    if (r >= 0) r = sd_bus_start(bus);
    if (r < 0 && bus) bus = sd_bus_unref(bus);
    return r;
}

}  // namespace

struct SystemdManager::Signals {
    std::map<std::string, std::string> jobs_done;  // job's path -> how it ended
    std::string unit_path;                         // whose changes are waited for
    bool changed = false, subscribed = false;
    std::uint64_t reloads = 0;

    static int on_reload(sd_bus_message*, void* self, sd_bus_error*) {
        auto* const s = static_cast<Signals*>(self);
        ++s->reloads;
        s->changed = s->changed || !s->unit_path.empty();
        return 0;
    }
    static int on_job_removed(sd_bus_message* m, void* self, sd_bus_error*) {
        std::uint32_t id = 0;
        char const *job = nullptr, *unit = nullptr, *result = nullptr;
        if (sd_bus_message_read(m, "uoss", &id, &job, &unit, &result) >= 0) static_cast<Signals*>(self)->jobs_done[job] = result;
        return 0;
    }
    static int on_changed(sd_bus_message* m, void* self, sd_bus_error*) {
        auto* const s = static_cast<Signals*>(self);
        char const* const path = sd_bus_message_get_path(m);
        s->changed = s->changed || (path && s->unit_path == path);
        return 0;
    }
};

SystemdManager::SystemdManager(sd_bus* bus) : bus_(bus), signals_(std::make_unique<Signals>()) {}
SystemdManager::~SystemdManager() { sd_bus_close_unref(bus_); }

Result<std::unique_ptr<SystemdManager>> SystemdManager::connect(Instant deadline) {
    sd_bus* bus = nullptr;
    int r = -ENOENT;
    if (char const* const address = address_for_tests())
        r = open_private(bus, address);
    else if (geteuid() == 0)
        r = open_private(bus, "unix:path=/run/systemd/private");
    if (r < 0 && !address_for_tests()) r = sd_bus_open_system(&bus);
    if (r < 0) return Error{fmt::format("systemd can't be reached: {}. Check that systemd is this machine's service manager", std::strerror(-r))};
    std::unique_ptr<SystemdManager> made(new SystemdManager(bus));
    made->deadline(deadline);
    made->limit();
    auto* const signals = made->signals_.get();
    r = sd_bus_add_match(bus, nullptr, "type='signal',interface='org.freedesktop.systemd1.Manager',member='JobRemoved'", Signals::on_job_removed, signals);
    if (r >= 0) r = sd_bus_add_match(bus, nullptr, "type='signal',interface='org.freedesktop.DBus.Properties',member='PropertiesChanged'", Signals::on_changed, signals);
    if (r >= 0) r = sd_bus_add_match(bus, nullptr, "type='signal',interface='org.freedesktop.systemd1.Manager',member='Reloading'", Signals::on_reload, signals);
    if (r < 0) return Error{fmt::format("cannot subscribe to systemd's D-Bus signals: {}", std::strerror(-r))};
    if (auto const subscribed = made->call("Subscribe", nullptr); !subscribed) return Error{subscribed.error()};
    return made;
}

// sd-bus counts a call's time from now.
void SystemdManager::limit() {
    auto const ms = static_cast<std::uint64_t>(deadline_ == forever ? 25'000 : std::max(1, ms_left(deadline_)));
    sd_bus_set_method_call_timeout(bus_, ms * 1000);
}

Result<Done> SystemdManager::call(char const* member, char const* text_argument) {
    limit();
    BusError error;
    int const r = text_argument ? sd_bus_call_method(bus_, service, manager_path, manager, member, &error.e, nullptr, "s", text_argument)
                                : sd_bus_call_method(bus_, service, manager_path, manager, member, &error.e, nullptr, nullptr);
    if (r < 0) return Error{fmt::format("systemd: {}: {}", member, error.say(r))};
    return Done{};
}

Result<Done> SystemdManager::reset_failed(std::string const& unit) { return call("ResetFailedUnit", unit.c_str()); }

// A reload is slow, and at boot every driver wants one. Any reload that began after the caller's request has read the caller's files.
Result<Done> SystemdManager::reload() {
    static std::timed_mutex one_at_a_time;
    static std::atomic<std::uint64_t> requests{0};
    static std::uint64_t served = 0;
    std::uint64_t const request = ++requests;
    std::unique_lock const lock(one_at_a_time, std::chrono::system_clock::now() + std::chrono::milliseconds(deadline_ == forever ? 25'000 : ms_left(deadline_)));
    if (!lock) return Error{"systemd cannot be reloaded: an earlier reload has not finished"};
    if (served >= request) return Done{};
    std::uint64_t const covered = requests;
    auto done = call("Reload", nullptr);
    if (done) served = covered;
    return done;
}

Result<std::string> SystemdManager::path_of(std::string const& unit) {
    limit();
    BusError error;
    sd_bus_message* raw = nullptr;
    int r = sd_bus_call_method(bus_, service, manager_path, manager, "LoadUnit", &error.e, &raw, "s", unit.c_str());
    Message const reply(raw);
    char const* path = nullptr;
    if (r >= 0) r = sd_bus_message_read(reply.get(), "o", &path);
    if (r < 0) return Error{fmt::format("unit {}: {}", unit, error.say(r))};
    return std::string(path);
}

std::string SystemdManager::text(std::string const& path, char const* interface, char const* member) {
    BusError error;
    char* value = nullptr;
    if (sd_bus_get_property_string(bus_, service, path.c_str(), interface, member, &error.e, &value) < 0) return {};
    std::string const copy = value;
    std::free(value);
    return copy;
}

int SystemdManager::number(std::string const& path, char const* interface, char const* member) {
    BusError error;
    std::int32_t value = 0;
    sd_bus_get_property_trivial(bus_, service, path.c_str(), interface, member, &error.e, 'i', &value);
    return value;
}

std::vector<std::string> SystemdManager::texts(std::string const& path, char const* member) {
    BusError error;
    char** values = nullptr;
    std::vector<std::string> all;
    if (sd_bus_get_property_strv(bus_, service, path.c_str(), unit_interface, member, &error.e, &values) < 0) return all;
    for (char** each = values; each && *each; ++each) {
        all.emplace_back(*each);
        std::free(*each);
    }
    std::free(values);
    return all;
}

std::vector<std::string> SystemdManager::start_programs(std::string const& path) {
    BusError error;
    sd_bus_message* raw = nullptr;
    std::vector<std::string> all;
    if (sd_bus_get_property(bus_, service, path.c_str(), service_interface, "ExecStart", &error.e, &raw, "a(sasbttttuii)") < 0) return all;
    Message const reply(raw);
    if (sd_bus_message_enter_container(raw, 'a', "(sasbttttuii)") < 0) return all;
    while (sd_bus_message_enter_container(raw, 'r', "sasbttttuii") > 0) {
        char const* program = nullptr;
        if (sd_bus_message_read(raw, "s", &program) < 0) break;
        all.emplace_back(program);
        if (sd_bus_message_skip(raw, "asbttttuii") < 0 || sd_bus_message_exit_container(raw) < 0) break;
    }
    return all;
}

UnitRelations SystemdManager::relations(std::string const& unit) {
    auto const path = path_of(unit);
    if (!path) return {};
    BusError error;
    int accepts = 0;
    if (unit.ends_with(".socket")) sd_bus_get_property_trivial(bus_, service, path->c_str(), socket_interface, "Accept", &error.e, 'b', &accepts);
    return {texts(*path, "TriggeredBy"), texts(*path, "ConsistsOf"), start_programs(*path), text(*path, unit_interface, "FragmentPath"),
            texts(*path, "Triggers"), accepts != 0};
}

// One call returns both. Read separately, the state from the middle of a restart and the absence of a job after it would look like a unit that
// has stopped.
bool SystemdManager::read_state_and_job(UnitState& state) {
    sd_bus_message* raw = nullptr;
    if (sd_bus_call_method(bus_, service, manager_path, manager, "ListUnitsByNames", nullptr, &raw, "as", 1, state.id.c_str()) < 0) return false;
    Message const reply(raw);
    char const *load = nullptr, *active = nullptr, *sub = nullptr, *job_type = nullptr;
    std::uint32_t job = 0;
    if (sd_bus_message_enter_container(raw, 'a', "(ssssssouso)") < 0 ||
        sd_bus_message_read(raw, "(ssssssouso)", nullptr, nullptr, &load, &active, &sub, nullptr, nullptr, &job, &job_type, nullptr) <= 0)
        return false;
    state.load = load;
    state.active = active;
    state.sub = sub;
    state.job = job != 0;
    state.job_type = job_type;
    return true;
}

Result<UnitState> SystemdManager::state(std::string const& unit) {
    auto const path = path_of(unit);
    if (!path) return Error{path.error()};
    UnitState s;
    s.id = text(*path, unit_interface, "Id");
    if (s.id.empty()) s.id = unit;
    std::string const policy = s.id.ends_with(".service") ? text(*path, service_interface, "Restart") : "";
    s.restarts = !policy.empty() && policy != "no";
    for (std::uint32_t before = 1; before != s.own_restarts;) {
        before = s.restarts ? restarts_of(*path) : 0;
        if (!read_state_and_job(s)) return Error{fmt::format("unit {}: systemd did not report the unit's state", unit)};
        s.own_restarts = s.restarts ? restarts_of(*path) : 0;
    }
    if (s.sub == "auto-restart" && s.job_type != "restart") ++s.own_restarts;
    sd_bus_get_property_trivial(bus_, service, path->c_str(), unit_interface, "ConditionTimestamp", nullptr, 't', &s.ordered);
    s.file = text(*path, unit_interface, "UnitFileState");
    if (s.runs()) sd_bus_get_property_trivial(bus_, service, path->c_str(), unit_interface, "ActiveEnterTimestampMonotonic", nullptr, 't', &s.started);
    if (s.load == "loaded" && !s.id.ends_with(".service")) {
        s.result = text(*path, s.id.ends_with(".timer") ? timer_interface : socket_interface, "Result");
    } else if (s.load == "loaded") {
        s.type = text(*path, service_interface, "Type");
        s.result = text(*path, service_interface, "Result");
        s.cgroup = text(*path, service_interface, "ControlGroup");
        s.slice = text(*path, service_interface, "Slice");
        s.main_code = number(*path, service_interface, "ExecMainCode");
        s.main_status = number(*path, service_interface, "ExecMainStatus");
    }
    return s;
}

UnitAccount SystemdManager::account(std::string const& unit) {
    auto const path = path_of(unit);
    if (!path) return {};
    int dynamic = 0;
    if (sd_bus_get_property_trivial(bus_, service, path->c_str(), service_interface, "DynamicUser", nullptr, 'b', &dynamic) >= 0 && dynamic != 0) return {};
    return {text(*path, service_interface, "User"), text(*path, service_interface, "Group")};
}

// These mounts apply even to a command with the prefix +, unlike InaccessiblePaths= and the rest of the sandbox.
std::vector<std::string> SystemdManager::own_mount_points(std::string const& path) {
    struct Setting {
        char const *name, *fields;
        bool has_source;
    };
    std::vector<std::string> points;
    for (auto const& [name, fields, has_source] : {Setting{"TemporaryFileSystem", "ss", false}, Setting{"BindPaths", "ssbt", true},
                                                   Setting{"BindReadOnlyPaths", "ssbt", true}, Setting{"MountImages", "ssba(ss)", true}}) {
        std::string const entry = fmt::format("({})", fields);
        sd_bus_message* raw = nullptr;
        if (sd_bus_get_property(bus_, service, path.c_str(), service_interface, name, nullptr, &raw, ("a" + entry).c_str()) < 0) continue;
        Message const reply(raw);
        if (sd_bus_message_enter_container(raw, 'a', entry.c_str()) < 0) continue;
        char const *first = nullptr, *second = nullptr;
        while (sd_bus_message_enter_container(raw, 'r', fields) > 0 && sd_bus_message_read(raw, "ss", &first, &second) > 0) {
            if (!has_source || std::strcmp(first, second) != 0) points.emplace_back(has_source ? second : first);
            if (sd_bus_message_skip(raw, fields + 2) < 0 || sd_bus_message_exit_container(raw) < 0) break;
        }
    }
    return points;
}

bool SystemdManager::has_own_root(std::string const& unit) {
    auto const path = path_of(unit);
    return path && (!(text(*path, service_interface, "RootDirectory") + text(*path, service_interface, "RootImage")).empty() ||
                    std::ranges::any_of(own_mount_points(*path), hides_shell_or_markers));
}

std::uint32_t SystemdManager::restarts_of(std::string const& path) {
    std::uint32_t count = 0;
    sd_bus_get_property_trivial(bus_, service, path.c_str(), service_interface, "NRestarts", nullptr, 'u', &count);
    return count;
}

bool SystemdManager::has_time_limit(std::string const& unit, bool of_start) {
    auto const path = path_of(unit);
    std::uint64_t limit = UINT64_MAX;
    if (path) sd_bus_get_property_trivial(bus_, service, path->c_str(), service_interface, of_start ? "TimeoutStartUSec" : "TimeoutStopUSec", nullptr, 't', &limit);
    return limit != UINT64_MAX;
}

bool SystemdManager::default_is_below(std::string const& timeout, Duration least) {
    std::uint64_t value = UINT64_MAX;
    sd_bus_get_property_trivial(bus_, service, manager_path, manager, ("Default" + timeout + "USec").c_str(), nullptr, 't', &value);
    return value != 0 && value / 1000 < static_cast<std::uint64_t>(to_ms(least));
}

std::vector<std::string> SystemdManager::files_of(std::string const& unit) {
    auto const path = path_of(unit);
    if (!path) return {};
    std::vector<std::string> files = texts(*path, "DropInPaths");
    files.push_back(text(*path, unit_interface, "FragmentPath"));
    return files;
}

bool SystemdManager::has_newer_files(std::string const& unit) {
    auto const path = path_of(unit);
    int newer = 1;
    if (path) sd_bus_get_property_trivial(bus_, service, path->c_str(), unit_interface, "NeedDaemonReload", nullptr, 'b', &newer);
    return newer != 0;
}

int SystemdManager::main_process(std::string const& unit) {
    auto const path = path_of(unit);
    std::uint32_t pid = 0;
    if (!path || sd_bus_get_property_trivial(bus_, service, path->c_str(), service_interface, "MainPID", nullptr, 'u', &pid) < 0) return -1;
    return static_cast<int>(pid);
}

bool SystemdManager::has_watchdog(std::string const& unit) {
    auto const path = path_of(unit);
    std::uint64_t interval = 0;
    if (path) sd_bus_get_property_trivial(bus_, service, path->c_str(), service_interface, "WatchdogUSec", nullptr, 't', &interval);
    return interval != 0 && interval != UINT64_MAX;
}

std::uint64_t SystemdManager::last_start(std::string const& unit) {
    auto const path = path_of(unit);
    std::uint64_t time = 0;
    if (path) sd_bus_get_property_trivial(bus_, service, path->c_str(), unit_interface, "ActiveEnterTimestampMonotonic", nullptr, 't', &time);
    return time;
}

std::uint64_t SystemdManager::reloads() const { return signals_->reloads; }

bool SystemdManager::lost() const { return sd_bus_is_open(bus_) <= 0; }

bool SystemdManager::has_job(std::string const& path) {
    BusError error;
    sd_bus_message* raw = nullptr;
    if (sd_bus_get_property(bus_, service, path.c_str(), unit_interface, "Job", &error.e, &raw, "(uo)") < 0) return false;
    Message const reply(raw);
    std::uint32_t id = 0;
    char const* job = nullptr;
    return sd_bus_message_read(reply.get(), "(uo)", &id, &job) >= 0 && id != 0;
}

Result<Done> SystemdManager::start(std::string const& unit, char const* mode) {
    return job_result("StartUnit", unit, queue_job("StartUnit", unit, mode));
}

void SystemdManager::order_alone(std::string const& unit, bool start) {
    [[maybe_unused]] auto const queued = queue_job(start ? "StartUnit" : "StopUnit", unit, "ignore-dependencies");
}

std::vector<std::string> SystemdManager::related(std::string const& unit, char const* relation) {
    auto const path = path_of(unit);
    return path ? texts(*path, relation) : std::vector<std::string>();
}

bool SystemdManager::machine_is_stopping() {
    limit();
    UnitState target;
    target.id = unit_files::shutdown_target;
    return text(manager_path, manager, "SystemState") == "stopping" || (read_state_and_job(target) && target.job_type == "stop");
}

// During a shutdown the unit already has a stop job, which is ordered after clusterd's own. A second request in the mode ignore-dependencies is
// merged into that job and lets it run. The shutdown may also begin while our job is waiting for another unit.
Result<Done> SystemdManager::stop(std::string const& unit, int signal) {
    auto job = queue_job("StopUnit", unit, "replace");
    while (job && !lost() && (deadline_ == forever || ms_left(deadline_) > 0)) {
        auto const target = path_of(unit_files::shutdown_target);
        bool const shutting_down = target && has_job(*target);
        if (shutting_down) job = queue_job("StopUnit", unit, "ignore-dependencies");
        if (signal != 0) signal_main_process(unit, std::exchange(signal, 0));
        if (shutting_down || await_job(*job, std::min(deadline_, boot_now() + std::chrono::seconds(1)))) break;
    }
    return job_result("StopUnit", unit, job);
}

// This fails if there is no main process any more, which is what the signal was meant to achieve.
void SystemdManager::signal_main_process(std::string const& unit, int signal) {
    sd_bus_call_method(bus_, service, manager_path, manager, "KillUnit", nullptr, nullptr, "ssi", unit.c_str(), "main", signal);
}

Result<std::string> SystemdManager::queue_job(char const* member, std::string const& unit, char const* mode) {
    limit();
    BusError error;
    sd_bus_message* raw = nullptr;
    int r = sd_bus_call_method(bus_, service, manager_path, manager, member, &error.e, &raw, "ss", unit.c_str(), mode);
    Message const reply(raw);
    char const* job = nullptr;
    if (r >= 0) r = sd_bus_message_read(reply.get(), "o", &job);
    if (r < 0) return Error{fmt::format("unit {}: {}", unit, error.say(r))};
    return std::string(job);
}

// False if `until` has come or the connection is lost.
bool SystemdManager::await_job(std::string const& job, Instant until) {
    while (!signals_->jobs_done.contains(job)) {
        if (!pump(-1, until)) return false;
        if (!signals_->jobs_done.contains(job) && until != forever && ms_left(until) == 0) return false;
    }
    return true;
}

Result<Done> SystemdManager::job_result(char const* member, std::string const& unit, Result<std::string> const& job) {
    last_job_result_.clear();
    if (!job) return Error{job.error()};
    if (!await_job(*job, deadline_))
        return Error{lost() ? fmt::format("unit {}: the connection to systemd is lost", unit) : fmt::format("unit {}: {} did not finish in time", unit, member)};
    std::string const result = signals_->jobs_done[*job];
    last_job_result_ = result;
    signals_->jobs_done.clear();
    if (result != "done" && result != "skipped") return Error{fmt::format("unit {}: {}: {}", unit, member, result)};
    return Done{};
}

// Handles what has come, and waits once where nothing has. False: the connection is lost.
bool SystemdManager::pump(int wake_fd, Instant until) {
    for (;;) {
        int const r = sd_bus_process(bus_, nullptr);
        if (r < 0) return false;
        if (r > 0) {
            if (signals_->changed || !signals_->jobs_done.empty()) return true;
            continue;
        }
        int const events = sd_bus_get_events(bus_);
        pollfd fds[] = {{sd_bus_get_fd(bus_), static_cast<short>(events), 0}, {wake_fd, POLLIN, 0}};
        int const n = poll(fds, wake_fd >= 0 ? 2 : 1, until == forever ? -1 : ms_left(until));
        if (n == 0 || (n > 0 && wake_fd >= 0 && fds[1].revents)) return true;
    }
}

bool SystemdManager::wait_for_change(std::string const& unit, int wake_fd) {
    auto const path = path_of(unit);
    if (!path) return false;
    signals_->unit_path = *path;
    bool const alive = signals_->changed || pump(wake_fd, deadline_);
    signals_->changed = false;
    signals_->jobs_done.clear();
    return alive;
}

bool hides_shell_or_markers(std::string const& mount_point) {
    std::string const point = (std::filesystem::path(mount_point) / "").lexically_normal();
    auto const is_below = [&point](std::string_view needed) { return needed.starts_with(point); };
    // A folder such as /usr/lib/x86_64-linux-gnu has the libraries, and /var/run is a link to /run.
    return point.ends_with("-linux-gnu/") || point == "/var/run/" ||
           std::ranges::any_of(std::array{"/run/clusterd/units/", "/bin/sh/", "/usr/bin/sh/", "/lib/", "/lib64/", "/usr/lib/", "/usr/lib64/"}, is_below);
}

std::string cgroup_of_unit(std::string const& slice, std::string const& unit) {
    std::string path;
    if (slice.empty() || slice == "-.slice" || !slice.ends_with(".slice")) return {};
    std::string const name = slice.substr(0, slice.size() - 6);
    for (std::size_t at = name.find('-'); at != std::string::npos; at = name.find('-', at + 1)) path += "/" + name.substr(0, at) + ".slice";
    return path + "/" + slice + "/" + unit;
}

}  // namespace clusterd
