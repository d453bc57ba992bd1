#include "resources/replication/foreign_flush.hpp"

#include "clusterd/core/model/copy_work.hpp"
#include "clusterd/platform/os/files.hpp"
#include "resources/replication/detached_work.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <set>

namespace clusterd {
namespace {

constexpr Duration quick_flush = std::chrono::milliseconds(50);

// Each server works in its data directory. Links and mounts in its two top levels may lead to other filesystems.
Result<Done> flush_data_of(int pid) {
    namespace fs = std::filesystem;
    std::vector<fs::path> places{"/proc/" + std::to_string(pid) + "/cwd"};
    std::error_code ignored;
    for (fs::recursive_directory_iterator entry(places.front(), ignored), end; entry != end; entry.increment(ignored)) {
        if (entry.depth() > 0) entry.disable_recursion_pending();
        if (entry->is_directory(ignored)) places.push_back(entry->path());
    }
    std::set<dev_t> flushed;
    for (fs::path const& place : places) {
        UniqueFd const directory(::open(place.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
        struct stat facts{};
        bool const opened = directory.get() >= 0 && ::fstat(directory.get(), &facts) == 0;
        if (!opened && !flushed.empty()) continue;  // The server has removed a temporary directory.
        if (!opened || (flushed.insert(facts.st_dev).second && ::syncfs(directory.get()) != 0)) return Error{std::strerror(errno)};
    }
    return Done{};
}

}  // namespace

void ForeignFlush::complete(ServerProcess const& process, CopyState& state) {
    if (!state.foreign || state.role != CopyRole::replica) *this = {};
    if (!state.foreign || state.role != CopyRole::replica || flushed_) return;
    if (auto const status = process.status(); status && !flush_.valid()) {
        flush_ = run_detached([pid = status->pid] { return flush_data_of(pid); });
    }
    if (flush_.valid() && flush_.wait_for(quick_flush) == std::future_status::ready) {
        Result<Done> const done = flush_.get();
        flushed_ = static_cast<bool>(done);
        if (flushed_) return;
        failure_ = done.error();
    }
    state.role = CopyRole::starting;
    state.message = failure_.empty() ? "writing the data to the disk" : "cannot write the data to the disk: " + failure_;
    if (failure_.empty()) state.attributes[copy_working_key] = "1";
}

}  // namespace clusterd
