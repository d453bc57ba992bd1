// The actions of `clusterctl add filesystem`, and its plan. The duty "procedure" performs them.
#pragma once

#include "clusterd/wire/actions/call.hpp"

namespace clusterd::procedures {

struct SharedDisk {
    std::int64_t bytes = 0;  // It is 0 if the node has no disk of that name.
    Texts names = {};        // Its names that last beyond a reboot, with the most reliable first.
    Texts contents = {};     // As in MirrorDisk.
    std::string uuid = {};
    bool is_mounted = false, is_in_fstab = false;  // Both are at the new mount point.
    std::string options = {};                      // Of that line or mount.
    std::string reservation_obstacle = {};
    std::string objection = {};  // Why the cluster cannot have the disk.
};

// It rescans the disk. `reserved` are the devices that the cluster uses.
struct ExamineSharedDisk {
    static constexpr char const* name = "examine_shared_disk";
    using Reply = SharedDisk;
    std::string device = {}, mount = {};
    Texts reserved = {};
};

// Returns whether the directory exists, and fails if a mount would hide files there.
struct ExamineMountPoint {
    static constexpr char const* name = "examine_mount_point";
    using Reply = bool;
    std::string mount;
};

// Only an empty directory is removed.
struct SetMountPoint {
    static constexpr char const* name = "set_mount_point";
    using Reply = NoReply;
    std::string mount;
    bool exists = false;
};

// Turns the mount point's lines in /etc/fstab into comments, or back.
struct SetFstabLine {
    static constexpr char const* name = "set_fstab_line";
    using Reply = NoReply;
    std::string mount;
    bool is_active = false;
};

struct DiskMount {
    std::string device = {}, mount = {}, type = {}, options = {};
};

// The unmount fails if anything uses the filesystem. It kills no process.
struct SetMounted {
    static constexpr char const* name = "set_mounted";
    using Reply = NoReply;
    DiskMount filesystem;
    bool is_mounted = false;
};

// It fails unless the disk is blank.
struct FormatDisk {
    static constexpr char const* name = "format_disk";
    using Reply = NoReply;
    std::string device, type, uuid;
};

// Makes the disk blank again if it has this UUID.
struct UnformatDisk {
    static constexpr char const* name = "unformat_disk";
    using Reply = NoReply;
    std::string device, uuid;
};

struct DiskToken {
    std::int64_t offset = 0;
    std::string text = {};
};

// Writes a random text into a free block of the filesystem, which no node has mounted.
struct WriteDiskToken {
    static constexpr char const* name = "write_disk_token";
    using Reply = DiskToken;
    DiskMount filesystem;
};

struct HasDiskToken {
    static constexpr char const* name = "has_disk_token";
    using Reply = bool;
    std::string device;
    DiskToken token;
};

// A registered key reserves nothing.
struct SetDiskKey {
    static constexpr char const* name = "set_disk_key";
    using Reply = NoReply;
    std::string device;
    std::uint64_t key = 0;
    bool is_registered = false;
};

struct HasDiskKey {
    static constexpr char const* name = "has_disk_key";
    using Reply = bool;
    std::string device;
    std::uint64_t key = 0;
};

// Fails unless the kernel supports quotas on this type of filesystem.
struct RequireQuotas {
    static constexpr char const* name = "require_quotas";
    using Reply = NoReply;
    std::string type;
};

struct FilesystemAddition {
    DiskMount filesystem = {};
    std::string source = {}, target = {};  // The source runs the command.
    Texts resources = {};
    std::uint64_t revision = 0;  // It was active before.
    std::string proposed = {};   // The hash of the new configuration.
    Duration timeout{};
    bool was_mounted = false;  // On the source.
};

}  // namespace clusterd::procedures
