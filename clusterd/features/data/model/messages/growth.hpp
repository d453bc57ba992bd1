// The actions of `clusterctl grow` on devices and filesystems, and its plan. The duty "procedure" performs them.
#pragma once

#include "clusterd/wire/actions/call.hpp"

#include <optional>

namespace clusterd::procedures {

struct DiskSize {
    std::int64_t bytes = 0;
};

// Makes the kernel read the size of a disk again.
struct RescanDisk {
    static constexpr char const* name = "rescan_disk";
    using Reply = DiskSize;
    std::string device;
    std::optional<bool> must_hold_filesystem = {};  // It fails if the filesystem reaches beyond the disk.
};

struct MirrorSizes {
    std::int64_t disk = 0;    // The disk or file below the mirror, after a rescan.
    std::int64_t usable = 0;  // The DRBD device.
    bool is_synchronised = false;
};

struct MeasureMirror {
    static constexpr char const* name = "measure_mirror";
    using Reply = MirrorSizes;
    std::string mirror;
};

struct MountedFilesystem {
    std::string device = {}, mount = {}, type = {};
};

struct FilesystemSizes {
    std::int64_t device = 0;
    std::int64_t occupied = 0;              // The part of the device that the filesystem covers.
    std::int64_t total = 0, available = 0;  // As df shows them.
    std::optional<int> percent = {};        // Of the bytes or the inodes, whichever are scarcer.
};

// Both fail unless this node has mounted the filesystem.
struct MeasureFilesystem {
    static constexpr char const* name = "measure_filesystem";
    using Reply = FilesystemSizes;
    MountedFilesystem filesystem;
};

struct GrowFilesystem {
    static constexpr char const* name = "grow_filesystem";
    using Reply = NoReply;
    MountedFilesystem filesystem;
};

struct StorageGrowth {
    std::string subject = {};  // The name that the user gave.
    std::string owner = {};
    std::string mirror = {};            // DRBD's name, if there is a mirror.
    MountedFilesystem filesystem = {};  // It is empty for a mirror without one.
    std::int64_t file_bytes = 0;        // The new size of the mirror's halves. Each size is 0 if that part does not change.
    std::int64_t mirror_bytes = 0;      // The least that the mirror will have.
    std::int64_t filesystem_bytes = 0;
    std::optional<bool> is_alone = {};  // It is set if the standby is off.
};

}  // namespace clusterd::procedures
