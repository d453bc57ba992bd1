#include "clusterd/platform/os/child_process.hpp"

#include "clusterd/core/model/text.hpp"
#include "clusterd/platform/os/clock.hpp"
#include "clusterd/platform/os/ordinary.hpp"

#include <fcntl.h>
#include <poll.h>
#include <spawn.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>
#include <algorithm>
#include <utility>

namespace clusterd::os {
namespace {

std::vector<char*> exec_pointers(std::vector<std::string> const& words) {
    std::vector<char*> pointers;
    pointers.reserve(words.size() + 1);
    for (std::string const& word : words) pointers.push_back(const_cast<char*>(word.c_str()));
    pointers.push_back(nullptr);
    return pointers;
}

// Everything is allocated beforehand, because a child of a multi-threaded process must not allocate before it executes.
struct SpawnPlan {
    char const* program = nullptr;
    std::vector<char*> argv;
    std::vector<char*> environment;
    // Copies of the caller's descriptors. Their numbers are above all targets, so that placing one cannot overwrite another.
    std::map<int, UniqueFd> sources;
    int first_unused = STDERR_FILENO + 1;

    char* const* envp() const { return environment.empty() ? environ : environment.data(); }
    bool closes(int fd) const { return fd > STDERR_FILENO && !sources.contains(fd); }
};

UniqueFd copy_above(int fd, int highest_reserved) {
    return UniqueFd(::fcntl(fd, F_DUPFD_CLOEXEC, highest_reserved + 1));
}

Result<SpawnPlan> plan_spawn(ChildOptions const& options) {
    if (options.argv.empty()) return Error{errno_text(EINVAL)};
    SpawnPlan plan;
    plan.program = (options.program.empty() ? options.argv.front() : options.program).c_str();
    plan.argv = exec_pointers(options.argv);
    if (options.environment) plan.environment = exec_pointers(*options.environment);
    if (!options.descriptors.empty()) plan.first_unused = std::max(plan.first_unused, options.descriptors.rbegin()->first + 1);
    for (auto const& [target, source] : options.descriptors) {
        UniqueFd const null(source == null_device ? ::open("/dev/null", O_RDWR | O_CLOEXEC) : -1);
        if (source == null_device && !null) return Error{errno_text()};
        UniqueFd copy = copy_above(null ? null.get() : source, plan.first_unused);
        if (!copy) return Error{errno_text()};
        plan.sources.emplace(target, std::move(copy));
    }
    return plan;
}

// posix_spawn does not copy the caller's memory map, so it causes no page faults in the caller's other threads.
Result<pid_t> spawn_directly(SpawnPlan const& plan, ChildOptions const& options) {
    posix_spawn_file_actions_t actions;
    posix_spawn_file_actions_init(&actions);
    int error = 0;
    for (auto const& [target, source] : plan.sources)
        if (error == 0) error = posix_spawn_file_actions_adddup2(&actions, source.get(), target);
    for (int fd = 0; fd < plan.first_unused; ++fd)
        if (error == 0 && plan.closes(fd)) error = posix_spawn_file_actions_addclose(&actions, fd);
    if (error == 0) error = posix_spawn_file_actions_addclosefrom_np(&actions, plan.first_unused);

    sigset_t none;
    sigset_t all;
    sigemptyset(&none);
    sigfillset(&all);
    posix_spawnattr_t attributes;
    posix_spawnattr_init(&attributes);
    posix_spawnattr_setsigmask(&attributes, &none);
    posix_spawnattr_setsigdefault(&attributes, &all);
    int const signal_flags = options.inherit_signals ? 0 : POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF;
    int const group_flag = options.own_process_group ? POSIX_SPAWN_SETPGROUP : 0;
    posix_spawnattr_setflags(&attributes, static_cast<short>(signal_flags | group_flag));

    pid_t pid = -1;
    if (error == 0) error = ::posix_spawnp(&pid, plan.program, &actions, &attributes, plan.argv.data(), plan.envp());
    posix_spawnattr_destroy(&attributes);
    posix_spawn_file_actions_destroy(&actions);
    if (error != 0) return Error{errno_text(error)};
    return pid;
}

// Runs in the forked child. If the program cannot be executed, the error number is written to `report`.
[[noreturn]] void execute_after_fork(SpawnPlan const& plan, ChildOptions const& options, pid_t parent, int report) {
    if (!options.inherit_signals) {
        for (int signal = 1; signal < NSIG; ++signal) std::signal(signal, SIG_DFL);
        sigset_t none;
        sigemptyset(&none);
        ::sigprocmask(SIG_SETMASK, &none, nullptr);
    }
    ::prctl(PR_SET_PDEATHSIG, options.parent_death_signal);
    if (::getppid() != parent) ::_exit(127);
    if (options.own_process_group) ::setpgid(0, 0);
    ::dup3(report, plan.first_unused, O_CLOEXEC);
    for (auto const& [target, source] : plan.sources) ::dup2(source.get(), target);
    for (int fd = 0; fd < plan.first_unused; ++fd)
        if (plan.closes(fd)) ::close(fd);
    ::closefrom(plan.first_unused + 1);
    ::execvpe(plan.program, plan.argv.data(), plan.envp());
    int const error = errno;
    [[maybe_unused]] ssize_t const written = ::write(plan.first_unused, &error, sizeof error);
    ::_exit(127);
}

ExitStatus reap_process(pid_t pid) {
    guard::OrdinaryScheduling const ordinary;
    int status = 0;
    while (::waitpid(pid, &status, 0) < 0)
        if (errno != EINTR) return {};
    return WIFEXITED(status) ? ExitStatus{WEXITSTATUS(status), 0} : ExitStatus{-1, WTERMSIG(status)};
}

// posix_spawn cannot set a parent-death signal.
Result<pid_t> spawn_by_fork(SpawnPlan const& plan, ChildOptions const& options) {
    int ends[2];
    if (::pipe2(ends, O_CLOEXEC) != 0) return Error{errno_text()};
    UniqueFd const reader(ends[0]);
    UniqueFd writer = copy_above(UniqueFd(ends[1]).get(), plan.first_unused);
    pid_t const parent = ::getpid();
    pid_t const pid = writer ? ::fork() : -1;
    if (pid < 0) return Error{errno_text()};
    if (pid == 0) execute_after_fork(plan, options, parent, writer.get());
    writer.reset();
    int error = 0;
    while (::read(reader.get(), &error, sizeof error) < 0 && errno == EINTR) {
    }
    if (error == 0) return pid;
    reap_process(pid);
    return Error{errno_text(error)};
}

bool process_has_exited(pid_t pid) {
    siginfo_t info{};
    return ::waitid(P_PID, static_cast<id_t>(pid), &info, WEXITED | WNOHANG | WNOWAIT) != 0 || info.si_pid != 0;
}

}  // namespace

std::vector<std::string> environment_with(std::vector<std::string> entries) {
    std::vector<std::string> all = entries;
    for (char** variable = environ; *variable != nullptr; ++variable) {
        std::string_view const entry = *variable;
        std::string_view const name = entry.substr(0, entry.find('=') + 1);
        auto const has_name = [name](std::string const& added) { return added.starts_with(name); };
        if (std::none_of(entries.begin(), entries.end(), has_name)) all.emplace_back(entry);
    }
    return all;
}

Result<ChildProcess> ChildProcess::start(ChildOptions const& options) {
    auto const plan = plan_spawn(options);
    if (!plan) return plan.failure();
    auto const pid = options.parent_death_signal != 0 ? spawn_by_fork(*plan, options) : spawn_directly(*plan, options);
    if (!pid) return pid.failure();
    ChildProcess child;
    child.pid_ = *pid;
    child.leads_group_ = options.own_process_group;
    child.exit_fd_.reset(static_cast<int>(::syscall(SYS_pidfd_open, *pid, 0)));
    return child;
}

ChildProcess::ChildProcess(ChildProcess&& other) noexcept
    : pid_(std::exchange(other.pid_, -1)), leads_group_(other.leads_group_), exit_fd_(std::move(other.exit_fd_)) {}

ChildProcess& ChildProcess::operator=(ChildProcess&& other) noexcept {
    ChildProcess previous(std::move(other));
    std::swap(pid_, previous.pid_);
    std::swap(leads_group_, previous.leads_group_);
    std::swap(exit_fd_, previous.exit_fd_);
    return *this;
}

ChildProcess::~ChildProcess() {
    kill();
    reap();
}

bool ChildProcess::wait_for(Duration timeout) const {
    if (pid_ <= 0) return true;
    constexpr int polling_interval_ms = 2;
    Instant const deadline = boot_now() + timeout;
    for (;;) {
        int const left_ms = ms_left(deadline);
        if (!exit_fd_ && process_has_exited(pid_)) return true;
        pollfd exited{exit_fd_.get(), POLLIN, 0};
        if (::poll(&exited, 1, exit_fd_ ? left_ms : std::min(left_ms, polling_interval_ms)) > 0) return true;
        if (left_ms == 0) return false;
    }
}

void ChildProcess::kill(int signal) const {
    if (pid_ <= 0) return;
    // The child itself may have left its group.
    if (leads_group_) ::kill(-pid_, signal);
    if (!leads_group_ || ::getpgid(pid_) != pid_) ::kill(pid_, signal);
}

ExitStatus ChildProcess::reap() {
    return pid_ > 0 ? reap_process(detach()) : ExitStatus{};
}

pid_t ChildProcess::detach() {
    exit_fd_.reset();
    return std::exchange(pid_, -1);
}

}  // namespace clusterd::os
