#include "clusterd/programs/agent/hook.hpp"

#include "clusterd/platform/os/child_process.hpp"
#include "config/text/values.hpp"

#include <fmt/format.h>

#include <pwd.h>
#include <unistd.h>
#include <array>

namespace clusterd {
namespace {

// The host has threads and so cannot change its user for one child. setpriv does that, and then executes the hook.
Result<Done> switch_hook_user(std::string const& user, os::ChildOptions& child, std::vector<std::string>& environment) {
    passwd entry{};
    passwd* found = nullptr;
    std::array<char, 16384> buffer{};
    int const failure = user.empty() ? getpwuid_r(geteuid(), &entry, buffer.data(), buffer.size(), &found)
                                     : getpwnam_r(user.c_str(), &entry, buffer.data(), buffer.size(), &found);
    if (failure != 0 || found == nullptr) {
        if (user.empty()) return Done{};
        return Error{fmt::format("there is no user {} on this node", user)};
    }
    environment.push_back(fmt::format("HOME={}", entry.pw_dir));
    environment.push_back(fmt::format("USER={}", entry.pw_name));
    if (entry.pw_uid == geteuid()) return Done{};
    child.argv.insert(child.argv.begin(), {"/usr/bin/setpriv", fmt::format("--reuid={}", entry.pw_uid),
                                           fmt::format("--regid={}", entry.pw_gid), "--init-groups", "--"});
    return Done{};
}

}  // namespace

// The output goes to the daemon's log instead of a pipe, so a server that the hook leaves running does not die of SIGPIPE.
std::string run_hook(host::Hook const& hook) {
    if (hook.argv.empty()) return "the hook's command is empty";
    std::string const& program = hook.argv.front();
    os::ChildOptions child{.argv = hook.argv, .descriptors = {{0, os::null_device}, {1, STDERR_FILENO}}, .own_process_group = true};
    std::vector<std::string> environment = hook.environment;
    environment.emplace_back("PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin");
    environment.emplace_back("LANG=C.UTF-8");
    if (auto const switched = switch_hook_user(hook.user, child, environment); !switched)
        return fmt::format("{} can't be run: {}", program, switched.error());
    child.environment = std::move(environment);
    auto process = os::ChildProcess::start(child);
    if (!process) return fmt::format("{} can't be run: {}", program, process.error());
    bool const in_time = process->wait_for(hook.timeout);
    if (!in_time) process->kill();
    os::ExitStatus const status = process->reap();
    if (!in_time) return fmt::format("{} did not finish within {} and was killed", program, format_duration(hook.timeout));
    if (status.signal != 0) return fmt::format("{} was killed by signal {}", program, status.signal);
    if (status.code != 0) return fmt::format("{} exited with status {}; its output is in clusterd's log", program, status.code);
    return {};
}

}  // namespace clusterd
