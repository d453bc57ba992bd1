#include "resources/replication/file_activity.hpp"

#include "clusterd/core/model/copy_work.hpp"
#include "clusterd/platform/os/clock.hpp"
#include "clusterd/platform/os/files.hpp"
#include "config/attributes.hpp"

#include <algorithm>
#include <sstream>
#include <utility>

namespace clusterd {
namespace {

// A server that only logs that it is waiting stays below this.
constexpr std::uint64_t notable_file_bytes = 16U << 10;
constexpr char const* stalled_shutdown = "the server's shutdown makes no progress";

std::uint64_t bytes_moved_by(int pid) {
    auto const text = os::read_file("/proc/" + std::to_string(pid) + "/io", 4096);
    std::istringstream fields(text ? *text : "");
    std::uint64_t sum = 0;
    std::string name;
    for (std::uint64_t count = 0; fields >> name >> count;)
        if (name == "rchar:" || name == "wchar:" || name == "read_bytes:" || name == "write_bytes:") sum += count;
    return sum;
}

}  // namespace

FileActivity::FileActivity(ResourceSpec const& resource)
    : patience_(Attributes(resource.attributes).duration("hang-timeout", std::chrono::seconds(10))) {}

bool FileActivity::continues(int pid) {
    std::uint64_t const bytes = bytes_moved_by(pid);
    if (std::exchange(pid_, pid) != pid || bytes >= bytes_ + notable_file_bytes) {
        bytes_ = bytes;
        changed_ = boot_now();
    }
    return boot_now() - changed_ < patience_;
}

Result<bool> FileActivity::await_exit(ServerProcess& process, Instant deadline) {
    for (;;) {
        (void)process.end(0, std::min(deadline, boot_now() + std::chrono::milliseconds(250)));
        auto const status = process.status();
        if (!status) return status.failure();
        if (status->pid == 0) return true;
        bool const works = continues(status->pid);
        if (ms_left(deadline) > 0) continue;
        if (works) return false;
        return Error{stalled_shutdown};
    }
}

Result<Done> FileActivity::describe_shutdown(int pid, CopyState& state) {
    if (!continues(pid)) return Error{stalled_shutdown};
    state.role = CopyRole::starting;
    state.message = "the server is still writing its data for a shutdown";
    state.attributes[copy_working_key] = "1";
    return Done{};
}

}  // namespace clusterd
