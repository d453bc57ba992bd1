#include "agents/frozen_filesystem.hpp"

#include "clusterd/platform/os/files.hpp"

#include <algorithm>
#include <filesystem>

namespace clusterd {
namespace {

// The kernel names the function in which a thread sleeps. Since Linux 5.7, writers to a frozen filesystem sleep in this one.
bool thread_awaits_thaw(std::filesystem::path const& thread) {
    constexpr std::size_t longest_function_name = 512;
    auto const function = os::read_file(thread / "wchan", longest_function_name);
    return function && function->starts_with("percpu_rwsem_wait");
}

bool process_awaits_thaw(std::string const& process) {
    std::error_code error;
    for (std::filesystem::directory_iterator thread("/proc/" + process + "/task", error), end; !error && thread != end;
         thread.increment(error))
        if (thread_awaits_thaw(thread->path())) return true;
    return false;
}

}  // namespace

bool waits_for_frozen_filesystem(std::vector<std::string> const& processes) {
    return std::ranges::any_of(processes, process_awaits_thaw);
}

}  // namespace clusterd
