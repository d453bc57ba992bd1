// While packages are being installed, programs and files are briefly missing, and nothing should be judged.
#pragma once

#include "clusterd/platform/os/unique_fd.hpp"

#include <fcntl.h>
#include <algorithm>
#include <initializer_list>

namespace clusterd {

inline bool package_manager_is_at_work() {
    auto const locks = {"/var/lib/dpkg/lock-frontend", "/var/lib/dpkg/lock", "/var/lib/rpm/.rpm.lock"};
    return std::ranges::any_of(locks, [](char const* path) {
        UniqueFd const file(open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK));
        struct flock lock{};
        lock.l_type = F_WRLCK;
        // The number is 0 for a holder in another container.
        return file && fcntl(file.get(), F_GETLK, &lock) == 0 && lock.l_type != F_UNLCK && lock.l_pid != 0;
    });
}

}  // namespace clusterd
