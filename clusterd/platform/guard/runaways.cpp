// See runaways.hpp.
#include "clusterd/platform/guard/runaways.hpp"

#include <poll.h>
#include <signal.h>
#include <sys/syscall.h>
#include <unistd.h>
#include <algorithm>
#include <chrono>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <vector>

namespace clusterd::guard {
namespace {

using Clock = std::chrono::steady_clock;
constexpr auto they_have = std::chrono::seconds(5);

std::string of_process(pid_t pid, char const* file) {
    return "/proc/" + std::to_string(pid) + "/" + file;
}

std::vector<pid_t> children_of(pid_t pid) {
    std::vector<pid_t> all;
    std::error_code gone;
    for (std::filesystem::directory_iterator thread(of_process(pid, "task"), gone), end; !gone && thread != end; thread.increment(gone)) {
        std::ifstream file(thread->path() / "children");
        all.insert(all.end(), std::istream_iterator<pid_t>(file), {});
    }
    return all;
}

// A dead one has no environment any more.
bool has_mark(pid_t pid, std::string const& mark) {
    std::ifstream file(of_process(pid, "environ"), std::ios::binary);
    for (std::string variable; std::getline(file, variable, '\0');)
        if (variable == mark) return true;
    return false;
}

pid_t parent_of(pid_t pid) {
    std::ifstream file(of_process(pid, "stat"));
    std::string const text(std::istreambuf_iterator<char>(file), {});
    auto const name_ends = text.rfind(')');
    return name_ends == std::string::npos || name_ends + 4 > text.size() ? 0 : std::atoi(text.c_str() + name_ends + 4);  // ") S 123"
}

// Stopped first: so nothing is started below it meanwhile. `killed` gets a pidfd of each.
void kill_with_all_below(pid_t pid, pid_t parent, std::vector<int>& killed) {
    int const process = static_cast<int>(syscall(SYS_pidfd_open, pid, 0));
    if (process < 0) return;
    if (parent_of(pid) != parent) {  // its number is another's by now
        close(process);
        return;
    }
    killed.push_back(process);
    syscall(SYS_pidfd_send_signal, process, SIGSTOP, nullptr, 0);
    for (pid_t child : children_of(pid)) kill_with_all_below(child, pid, killed);
    syscall(SYS_pidfd_send_signal, process, SIGKILL, nullptr, 0);
}

// How many haven't ended by then: a dying one may still hold ports and files.
int left_of(std::vector<int> const& killed, Clock::time_point until) {
    int left = 0;
    for (int const process : killed) {
        pollfd ended{process, POLLIN, 0};
        auto const ms = std::chrono::ceil<std::chrono::milliseconds>(until - Clock::now()).count();
        if (poll(&ended, 1, static_cast<int>(std::max<std::int64_t>(ms, 0))) != 1) ++left;
        close(process);
    }
    return left;
}

}  // namespace

int kill_runaways(pid_t guard, std::string const& resource) {
    std::string const mark = "CLUSTERD_RESOURCE=" + resource;
    auto const until = Clock::now() + they_have;
    for (;;) {
        std::vector<int> killed;
        for (pid_t pid : children_of(guard))
            if (has_mark(pid, mark)) kill_with_all_below(pid, guard, killed);
        if (killed.empty()) return 0;
        if (int const left = left_of(killed, until); left > 0) return left;
        if (Clock::now() > until) return 1;  // it is started faster than it is killed
    }
}

}  // namespace clusterd::guard
