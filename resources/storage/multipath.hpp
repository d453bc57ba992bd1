// The paths of a disk that dm-multipath maps. To the storage each is a sender of its own: who is registered by one may write by that one only.
// Called by reservation_device.cpp, and by reservation.cpp for paths that come later.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace clusterd {

struct DiskPath {
    std::string device;      // such as /dev/sda
    std::uint64_t made = 0;  // the kernel's number of this disk device: another session's is another sender, also under the same name
    friend auto operator<=>(DiskPath const&, DiskPath const&) = default;
};

// Those by which requests can reach it now, as far as the kernel knows: one whose cable was just cut counts until its time-out. None of a disk that isn't mapped so.
std::vector<DiskPath> running_paths(std::string const& device);

}  // namespace clusterd
