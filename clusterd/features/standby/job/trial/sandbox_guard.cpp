#include "clusterd/features/standby/job/trial/sandbox_guard.hpp"

#include "clusterd/features/standby/job/trial/sandbox_cgroup.hpp"
#include "clusterd/features/standby/job/trial/steps.hpp"
#include "config/text/values.hpp"

#include <grp.h>
#include <pwd.h>
#include <sys/wait.h>
#include <unistd.h>
#include <csignal>
#include <thread>

namespace clusterd::trial {
namespace {

// The layout is the guard's, in which the driver looks for a process that went into the background.
std::string resource_cgroup(std::string const& resource) {
    return "/sys/fs/cgroup/trial/res-" + resource;
}

std::string output_path(std::string const& resource) {
    return "/run/trial-output-" + resource;
}

void become_user(std::string const& user) {
    passwd const* entry = ::getpwnam(user.c_str());
    if (auto const number = parse_integer(user); entry == nullptr && number) entry = ::getpwuid(static_cast<uid_t>(*number));
    if (entry == nullptr) throw std::runtime_error("there is no user " + user);
    ::setenv("HOME", entry->pw_dir, 1);
    ::setenv("USER", entry->pw_name, 1);
    must(::initgroups(entry->pw_name, entry->pw_gid) == 0 && ::setgid(entry->pw_gid) == 0 && ::setuid(entry->pw_uid) == 0,
         "become the user " + user);
}

// Called after fork(). The parent's other threads only wait for processes, so they hold no lock that this needs.
[[noreturn]] void execute_request(SpawnRequest request, int output) {
    try {
        ::setsid();
        (void)std::signal(SIGPIPE, SIG_DFL);
        ::dup2(output, STDOUT_FILENO);
        ::dup2(output, STDERR_FILENO);
        join_cgroup(resource_cgroup(request.resource));
        ::setenv("LANG", "C.UTF-8", 1);
        ::setenv("HOME", "/root", 1);
        if (!request.user.empty()) become_user(request.user);
        for (std::string& variable : request.env) ::putenv(variable.data());
        if (!request.working_directory.empty())
            must(::chdir(request.working_directory.c_str()) == 0, "enter " + request.working_directory);
        std::vector<char*> arguments;
        for (std::string& word : request.argv) arguments.push_back(word.data());
        arguments.push_back(nullptr);
        ::execvp(request.argv.at(0).c_str(), arguments.data());
        must(false, "execute " + request.argv[0]);
    } catch (std::exception const& error) {
        (void)os::write_all(STDERR_FILENO, error.what());
    }
    ::_exit(127);
}

}  // namespace

SandboxGuard::SandboxGuard() {
    join_cgroup("/sys/fs/cgroup/trial/host-trial");
}

std::string SandboxGuard::output_of(std::string const& resource) {
    constexpr off_t kept = 16384;
    UniqueFd const file(::open(output_path(resource).c_str(), O_RDONLY | O_CLOEXEC));
    ::lseek(file.get(), -kept, SEEK_END);  // A shorter file stays at its start.
    auto const text = os::read_up_to(file.get(), kept);
    return text ? *text : std::string();
}

Result<pid_t> SandboxGuard::spawn(SpawnRequest const& request) {
    UniqueFd const log(::open(output_path(request.resource).c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600));
    pid_t const pid = ::fork();
    if (pid < 0) return Error{"cannot start a process: " + errno_text()};
    if (pid == 0) execute_request(request, request.output_fd >= 0 ? request.output_fd : log.get());
    std::lock_guard const lock(mutex_);
    processes_[pid] = {request.resource, request.role, pid, true, 0};
    std::thread(&SandboxGuard::await_exit, this, processes_[pid]).detach();
    return pid;
}

void SandboxGuard::await_exit(ProcessInfo process) {
    ::waitpid(process.pid, &process.wait_status, 0);
    process.running = false;
    {
        std::lock_guard const lock(mutex_);
        processes_[process.pid] = process;
    }
    GuardEvent event;
    event.kind = GuardEvent::Kind::exited;
    event.process = std::move(process);
    events_.dispatch(event);
}

Result<Done> SandboxGuard::signal(std::string const& resource, std::string const& role, int number) {
    std::lock_guard const lock(mutex_);
    for (auto const& [pid, process] : processes_)
        if (process.running && process.resource == resource && process.role == role) ::kill(-pid, number);
    return Done{};
}

Result<int> SandboxGuard::kill_all(std::string const& resource) {
    for (pid_t const pid : processes_in(resource_cgroup(resource))) ::kill(pid, SIGKILL);
    return 0;
}

Result<std::vector<ProcessInfo>> SandboxGuard::processes(std::string const& resource) {
    std::lock_guard const lock(mutex_);
    std::vector<ProcessInfo> found;
    for (auto const& [pid, process] : processes_)
        if (process.resource == resource && (process.running || process.role == "main")) found.push_back(process);
    return found;
}

Result<int> SandboxGuard::count(std::string const& resource) {
    std::lock_guard const lock(mutex_);
    std::size_t const in_unit = unit_cgroups_.contains(resource) ? processes_in(unit_cgroups_.at(resource)).size() : 0;
    return static_cast<int>(in_unit + processes_in(resource_cgroup(resource)).size());
}

Result<Done> SandboxGuard::own_cgroup(std::string const& resource, std::string const& path, bool /*to_start*/) {
    std::lock_guard const lock(mutex_);
    if (!path.empty()) unit_cgroups_[resource] = "/sys/fs/cgroup" + path;
    return Done{};
}

}  // namespace clusterd::trial
