// A preallocated file as the disk below a mirror. Every function throws std::runtime_error with a message for the user.
#pragma once

#include "clusterd/features/data/model/messages/mirror_step.hpp"
#include "clusterd/platform/os/unique_fd.hpp"

#include <cstdint>
#include <string>

namespace clusterd::mirrors {

// Direct I/O of this size works on any disk.
inline constexpr std::int64_t file_sector_bytes = 4096;

// A loop device with direct I/O and without discards. It ends when neither this object nor DRBD has it open.
class AttachedFile {
public:
    // It refuses a file that is attached already.
    explicit AttachedFile(std::string const& path, std::int64_t sector_bytes = file_sector_bytes);
    AttachedFile(UniqueFd const& file, std::string const& path, std::int64_t sector_bytes);

    std::string const& device() const { return device_; }

private:
    UniqueFd loop_;
    std::string device_;
};

// The filesystem honours preallocation and direct I/O, and has room for the file to reach `bytes`. Nothing is changed.
// Returns the smallest sector size that works there.
std::int64_t check_place_of_file(std::string const& path, std::int64_t bytes);
MirrorRoom room_of_file(std::string const& path);

// Replaces any file at `path` with one that reads as zeros.
void create_backing_file(std::string const& path, std::int64_t bytes);
void delete_backing_file(std::string const& path);

// Where a byte of any file is on the disk of its filesystem. It is -1 for a hole.
std::int64_t offset_on_disk(UniqueFd const& file, std::string const& path, std::int64_t offset);

// The following functions work while the file is in use.

// Some kernels turn a request to write zeros into a hole even without discards. This allocates holes again, and changes no data.
void fill_holes(std::string const& path);
// Allocates the room for the file to reach `bytes`, without changing its size. If it has reached that, the extra room is freed.
void reserve_room(std::string const& path, std::int64_t bytes);
// Sets the size of the file and of its loop device.
void resize_backing_file(std::string const& path, std::string const& device, std::int64_t bytes);

}  // namespace clusterd::mirrors
