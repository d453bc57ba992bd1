// Starts a program from its arguments, without a shell, and owns the process. run_child.hpp builds on it.
//
// It may be used from any thread of a multi-threaded real-time process. The processes of resources are not started here but by
// the guard, which must be able to kill them.
#pragma once

#include "clusterd/core/model/result.hpp"
#include "clusterd/core/model/time.hpp"
#include "clusterd/platform/os/unique_fd.hpp"

#include <sys/types.h>
#include <csignal>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace clusterd::os {

inline constexpr int null_device = -2;  // Stands for /dev/null in ChildOptions::descriptors.

struct ChildOptions {
    std::vector<std::string> argv;
    // The file to execute, if it is not argv[0]. A name without a slash is searched for in the caller's PATH.
    std::string program = {};
    // Entries of the form NAME=value. Without a list, the child gets the caller's environment.
    std::optional<std::vector<std::string>> environment = {};
    // Maps the child's descriptor numbers to the caller's descriptors. The child inherits 0, 1 and 2 unless they are listed,
    // and no others.
    std::map<int, int> descriptors = {};
    // The child leads a new process group, and ChildProcess::kill signals the whole group.
    bool own_process_group = false;
    // The child keeps the calling thread's blocked and ignored signals. Otherwise, it starts with the defaults.
    bool inherit_signals = false;
    // The child gets this signal when the calling thread exits. This needs fork(), which a real-time process should avoid.
    int parent_death_signal = 0;
};

// The caller's environment with these NAME=value entries added. They replace entries of the same name.
std::vector<std::string> environment_with(std::vector<std::string> entries);

struct ExitStatus {
    int code = -1;   // It is -1 unless the process exited by itself.
    int signal = 0;  // The signal that killed the process, or 0.

    bool success() const { return code == 0; }
};

class ChildProcess {
public:
    // The error is only the system's text, such as "No such file or directory".
    static Result<ChildProcess> start(ChildOptions const& options);

    ChildProcess() = default;
    ChildProcess(ChildProcess&& other) noexcept;
    ChildProcess& operator=(ChildProcess&& other) noexcept;
    // Kills and reaps a process that is still owned.
    ~ChildProcess();

    // True from the start until reap() or detach().
    explicit operator bool() const { return pid_ > 0; }
    pid_t pid() const { return pid_; }
    // A descriptor that becomes readable when the process exits. It is -1 if the kernel refused to open one.
    int exit_fd() const { return exit_fd_.get(); }

    // Returns whether the process has exited. It does not reap the process, so kill() remains safe.
    bool wait_for(Duration timeout) const;
    void kill(int signal = SIGKILL) const;
    // Waits for the exit without a time limit.
    ExitStatus reap();
    // Gives up the process without killing or reaping it, and returns its id.
    pid_t detach();

private:
    pid_t pid_ = -1;
    bool leads_group_ = false;
    UniqueFd exit_fd_;
};

}  // namespace clusterd::os
