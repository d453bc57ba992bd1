// Tells when a mounted filesystem is full, soon enough that its users' failures do not move the group. It causes no I/O.
#pragma once

#include "clusterd/core/model/time.hpp"

#include <sys/statvfs.h>
#include <string>

namespace clusterd {

class Fullness {
public:
    // A program that meets a full disk may delete what it has written, so the state outlasts its cause by some seconds.
    bool measure(std::string const& point, Instant now) {
        constexpr std::uint64_t unusable_rest = 256U << 10U;
        struct statvfs space{};
        if (::statvfs(point.c_str(), &space) == 0 && (space.f_flag & ST_RDONLY) == 0 &&
            (space.f_bavail * space.f_frsize < unusable_rest || (space.f_files != 0 && space.f_favail == 0)))
            until_ = now + std::chrono::seconds(3);
        return now < until_;
    }

private:
    Instant until_ = long_ago;
};

}  // namespace clusterd
