#include "clusterd/features/setup/command/remote/sudo_caller.hpp"

#include "clusterd/platform/machine/system.hpp"
#include "clusterd/platform/machine/texts.hpp"

#include <fmt/format.h>

#include <pwd.h>
#include <cstdlib>

namespace clusterd::tool::setup {
namespace {

passwd const* account_of_caller() {
    char const* const name = std::getenv("SUDO_USER");
    passwd const* const account = name == nullptr ? nullptr : ::getpwnam(name);
    return account != nullptr && account->pw_uid != 0 ? account : nullptr;
}

std::string entry_of_process(std::string const& pid, char const* file, char separator, std::string_view prefix) {
    std::string const text = machine::text_of_file(fmt::format("/proc/{}/{}", pid, file));
    for (std::string const& entry : machine::words_between(text, {&separator, 1}))
        if (entry.starts_with(prefix)) return entry.substr(prefix.size());
    return {};
}

// sudo removes the variable from its command's environment, but still has it in its own.
std::string agent_of_caller() {
    std::string pid = "self";
    for (int generation = 0; generation < 8 && !pid.empty(); ++generation) {
        if (std::string socket = entry_of_process(pid, "environ", '\0', "SSH_AUTH_SOCK="); !socket.empty()) return socket;
        pid = entry_of_process(pid, "status", '\n', "PPid:\t");
    }
    return {};
}

}  // namespace

std::string sudo_caller() {
    passwd const* const account = account_of_caller();
    return account == nullptr ? "" : account->pw_name;
}

os::ChildOptions as_sudo_caller(std::vector<std::string> command) {
    passwd const* const account = account_of_caller();
    if (account == nullptr) return {.argv = std::move(command)};
    command.insert(command.begin(), {"setpriv", fmt::format("--reuid={}", account->pw_uid),
                                     fmt::format("--regid={}", account->pw_gid), "--init-groups", "--"});
    std::vector<std::string> variables{fmt::format("HOME={}", account->pw_dir), fmt::format("USER={}", account->pw_name),
                                       fmt::format("LOGNAME={}", account->pw_name)};
    if (std::string const agent = agent_of_caller(); !agent.empty()) variables.push_back("SSH_AUTH_SOCK=" + agent);
    return {.argv = std::move(command), .environment = os::environment_with(std::move(variables))};
}

}  // namespace clusterd::tool::setup
