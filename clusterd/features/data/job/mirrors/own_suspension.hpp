// The keeper suspends writes with the same command as an administrator. A record tells the two apart, also after a restart.
#pragma once

#include "clusterd/features/data/job/mirrors/storage_tools.hpp"
#include "clusterd/platform/machine/drbd_module.hpp"
#include "clusterd/platform/os/unique_fd.hpp"

#include <fcntl.h>
#include <unistd.h>

namespace clusterd::mirrors {

class OwnSuspension {
public:
    explicit OwnSuspension(std::string const& mirror)
        : record_(own_suspension_record(mirror)), lasts_(::access(record_.c_str(), F_OK) == 0) {}

    // The writes are suspended even if the record cannot be made.
    void begin(MirrorState const& state) {
        UniqueFd const record(::open(record_.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0600));
        lasts_ = true;
        for (std::uint32_t const volume : state.minors) {
            // DRBD 9.3 would first flush the filesystem, and so acknowledge writes. Older tools lack the option.
            if (machine::runs_drbd_9() && try_tool({"drbdsetup", "suspend-io", std::to_string(volume), "--bdev-freeze=no"}))
                continue;
            run_tool({"drbdsetup", "suspend-io", std::to_string(volume)});
        }
    }

    // A look that has failed proves nothing.
    void follow(MirrorState const& state) {
        if (!lasts_ || !state.there || state.frozen_by_command) return;
        ::unlink(record_.c_str());
        lasts_ = false;
    }

    [[nodiscard]] bool lasts() const { return lasts_; }

private:
    std::string const record_;
    bool lasts_;
};

}  // namespace clusterd::mirrors
