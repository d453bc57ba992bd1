// systemd's manager, asked over its D-Bus interface (org.freedesktop.systemd1, systemd's org.freedesktop.systemd1(5)) with sd-bus: units
// loaded, started, stopped and looked at. For the driver `service`.
//
// Root talks to systemd's own socket, so that no message bus need run; else the system bus. Every call may block until the deadline it was
// given. Not thread-safe: a connection per thread.
#pragma once

#include "clusterd/core/model/result.hpp"
#include "clusterd/core/model/time.hpp"

#include <memory>
#include <string>
#include <vector>

struct sd_bus;

namespace clusterd {

struct UnitState {
    std::string id;      // the unit's own name, even if an alias was asked for
    std::string load;    // loaded, not-found, masked, error, ...
    std::string active;  // active, reloading, inactive, failed, activating, deactivating, ...
    std::string sub;     // running, exited, dead, ...
    std::string result;  // of a service: success, exit-code, signal, timeout, ...
    std::string file;    // enabled, disabled, static, ...
    std::string cgroup;  // empty while nothing runs
    std::string slice;
    std::string type;    // of a service: simple, oneshot, ...
    int main_code = 0, main_status = 0;  // as of waitid, of the main process that ended last
    bool job = false;                    // something is asked of it that isn't done yet
    std::string job_type;                // Of that job: start, stop, restart, ...
    std::uint64_t started = 0;           // When it last became active, in microseconds of the monotonic clock.
    std::uint64_t ordered = 0;           // When its last start was ordered, in microseconds of the wall clock.
    bool restarts = false;               // It has a Restart= other than no.
    std::uint32_t own_restarts = 0;      // Those since that order, with the one that it waits for.

    bool awaits_restart() const { return sub.starts_with("auto-restart"); }
    bool runs() const { return active == "active" || active == "reloading" || active == "refreshing"; }
    bool ended() const { return active == "inactive" || active == "failed"; }
};

struct UnitRelations {
    std::vector<std::string> triggered_by;  // socket, path and timer units
    std::vector<std::string> consists_of;   // loaded units that have PartOf= this unit
    std::vector<std::string> programs;      // of ExecStart=
    std::string file;                       // the unit file
    std::vector<std::string> triggers;      // what a timer or socket starts
    bool accepts = false;                   // a socket with Accept=yes
};

// User= and Group= of a service. Both are empty if it has neither, or if systemd allocates them (DynamicUser=).
struct UnitAccount {
    std::string user, group;
};

class SystemdManager {
public:
    static Result<std::unique_ptr<SystemdManager>> connect(Instant deadline);
    ~SystemdManager();
    SystemdManager(SystemdManager const&) = delete;
    SystemdManager& operator=(SystemdManager const&) = delete;

    void deadline(Instant d) { deadline_ = d; }  // of the calls that follow
    bool lost() const;                           // the connection: another one is needed

    Result<UnitState> state(std::string const& unit);  // loads it, if need be
    UnitRelations relations(std::string const& unit);  // what systemd does not report is empty
    UnitAccount account(std::string const& unit);
    bool has_own_root(std::string const& unit);  // A service has RootDirectory= or RootImage=, or a mount that hides_shell_or_markers().
    bool has_watchdog(std::string const& unit);  // A service has WatchdogSec=.
    bool has_time_limit(std::string const& unit, bool of_start);
    bool default_is_below(std::string const& timeout, Duration least);  // Such as "TimeoutStart".
    std::vector<std::string> files_of(std::string const& unit);         // With its drop-ins.
    bool has_newer_files(std::string const& unit);                      // Newer than what systemd has read.
    int main_process(std::string const& unit);                          // It is 0 if there is none, and -1 if that is unknown.
    std::uint64_t last_start(std::string const& unit);                  // As UnitState::started, also after the unit has ended.
    std::uint64_t reloads() const;  // It rises when systemd reads its unit files again.
    // Done once the job is; an error says how it ended instead, or that it isn't done in time (then it goes on).
    Result<Done> start(std::string const& unit, char const* mode = "replace");
    // Starts or stops this unit alone, and does not wait.
    void order_alone(std::string const& unit, bool start);
    std::vector<std::string> related(std::string const& unit, char const* relation);  // Such as "Requires".
    bool machine_is_stopping();  // It is also true on the way to the rescue or emergency mode.
    // Also works during a shutdown, when the unit's stop job is waiting for clusterd. `signal`, unless 0, is sent to the main process as the stop begins.
    Result<Done> stop(std::string const& unit, int signal = 0);
    // systemd's word for the end of the last start or stop, such as "dependency". It is empty if that job has not ended.
    std::string const& last_job_result() const { return last_job_result_; }
    Result<Done> reset_failed(std::string const& unit);
    Result<Done> reload();  // unit files and drop-ins are read again

    // Waits until something about the unit may have changed, `wake_fd` becomes readable or the deadline comes. False: the connection is lost.
    bool wait_for_change(std::string const& unit, int wake_fd);

private:
    struct Signals;
    SystemdManager(sd_bus* bus);
    Result<std::string> path_of(std::string const& unit);
    Result<Done> call(char const* member, char const* text);
    Result<std::string> queue_job(char const* member, std::string const& unit, char const* mode);  // returns the job's path
    bool await_job(std::string const& job, Instant until);
    Result<Done> job_result(char const* member, std::string const& unit, Result<std::string> const& job);
    void signal_main_process(std::string const& unit, int signal);
    bool has_job(std::string const& path);
    bool read_state_and_job(UnitState& state);
    std::string text(std::string const& path, char const* interface, char const* member);
    std::vector<std::string> texts(std::string const& path, char const* member);
    std::vector<std::string> start_programs(std::string const& path);
    std::vector<std::string> own_mount_points(std::string const& path);
    std::uint32_t restarts_of(std::string const& path);
    int number(std::string const& path, char const* interface, char const* member);
    void limit();
    bool pump(int wake_fd, Instant until);

    sd_bus* bus_;
    Instant deadline_ = forever;
    std::unique_ptr<Signals> signals_;
    std::string last_job_result_;
};

// Whether a unit's own mount at this place would hide /bin/sh, its libraries or the markers (unit_files.hpp) from the unit's commands.
bool hides_shell_or_markers(std::string const& mount_point);

// Where systemd puts a unit of this slice: /system.slice/nginx.service. Empty: straight below the root, which can't be told from others.
std::string cgroup_of_unit(std::string const& slice, std::string const& unit);

}  // namespace clusterd
