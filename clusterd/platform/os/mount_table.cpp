#include "clusterd/platform/os/mount_table.hpp"

#include "clusterd/core/model/text.hpp"
#include "clusterd/platform/os/files.hpp"
#include "clusterd/platform/os/lazy_library.hpp"

#include <libmount.h>
#include <algorithm>
#include <array>
#include <cstdio>
#include <memory>
#include <stdexcept>

namespace clusterd::os {
namespace {

constexpr char const* libmount_file = "libmount.so.1";

CLUSTERD_LAZY_FUNCTION(libmount_file, mnt_free_iter);
CLUSTERD_LAZY_FUNCTION(libmount_file, mnt_fs_get_devno);
CLUSTERD_LAZY_FUNCTION(libmount_file, mnt_fs_get_fs_options);
CLUSTERD_LAZY_FUNCTION(libmount_file, mnt_fs_get_fstype);
CLUSTERD_LAZY_FUNCTION(libmount_file, mnt_fs_get_root);
CLUSTERD_LAZY_FUNCTION(libmount_file, mnt_fs_get_source);
CLUSTERD_LAZY_FUNCTION(libmount_file, mnt_fs_get_target);
CLUSTERD_LAZY_FUNCTION(libmount_file, mnt_fs_get_vfs_options);
CLUSTERD_LAZY_FUNCTION(libmount_file, mnt_new_iter);
CLUSTERD_LAZY_FUNCTION(libmount_file, mnt_new_table);
CLUSTERD_LAZY_FUNCTION(libmount_file, mnt_table_next_fs);
CLUSTERD_LAZY_FUNCTION(libmount_file, mnt_table_parse_stream);
CLUSTERD_LAZY_FUNCTION(libmount_file, mnt_unref_table);

struct MountTableDeleter {
    void operator()(libmnt_table* table) const { mnt_unref_table(table); }
    void operator()(libmnt_iter* iterator) const { mnt_free_iter(iterator); }
    void operator()(std::FILE* stream) const { std::fclose(stream); }
};

// libmount resolves the source "/dev/root" while it parses, and may probe block devices to do so. That source is therefore
// replaced.
std::string without_root_source(std::string_view mountinfo) {
    constexpr std::string_view root_source = " /dev/root ";
    std::string text;
    while (!mountinfo.empty()) {
        std::string line(pop_line(mountinfo));
        std::size_t const source = line.find(root_source, line.find(" - "));
        if (source != std::string::npos) line.replace(source, root_source.size(), " none ");
        text += line + "\n";
    }
    return text;
}

MountEntry mount_entry_of(libmnt_fs* mount) {
    auto const text = [](char const* field) { return std::string(field != nullptr ? field : ""); };
    return {mnt_fs_get_devno(mount),
            text(mnt_fs_get_target(mount)),
            text(mnt_fs_get_fstype(mount)),
            text(mnt_fs_get_vfs_options(mount)),
            text(mnt_fs_get_fs_options(mount)),
            text(mnt_fs_get_source(mount)),
            text(mnt_fs_get_root(mount))};
}

Result<std::vector<MountEntry>> read_mountinfo_file(std::string const& path) {
    constexpr std::size_t largest_table = 256U << 20;
    auto const text = read_file(path, largest_table);
    if (!text) return text.failure();
    return parse_mount_table(*text);
}

}  // namespace

Result<std::vector<MountEntry>> read_mount_table() {
    return read_mountinfo_file("/proc/self/mountinfo");
}

Result<std::vector<MountEntry>> read_mount_table_of(pid_t pid) {
    return read_mountinfo_file("/proc/" + std::to_string(pid) + "/mountinfo");
}

bool is_network_filesystem(std::string_view type) {
    constexpr std::array types{"nfs", "nfs4", "cifs", "smb3", "ceph", "fuse.glusterfs", "fuse.sshfs", "gfs2", "ocfs2"};
    return std::ranges::contains(types, type);
}

void load_mount_library() {
    mnt_new_table.available();
}

Result<std::vector<MountEntry>> parse_mount_table(std::string_view mountinfo) {
    std::vector<MountEntry> entries;
    std::string text = without_root_source(mountinfo);
    if (text.empty()) return entries;
    // Some callers treat an error like an empty table, which must not hide a mount for as long as the library is missing.
    if (!mnt_new_table.available()) throw std::runtime_error("cannot load libmount.so.1 to read the mount table. Install libmount");
    std::unique_ptr<std::FILE, MountTableDeleter> const stream(::fmemopen(text.data(), text.size(), "r"));
    std::unique_ptr<libmnt_table, MountTableDeleter> const table(mnt_new_table());
    std::unique_ptr<libmnt_iter, MountTableDeleter> const iterator(mnt_new_iter(MNT_ITER_FORWARD));
    int const outcome = stream && table && iterator ? mnt_table_parse_stream(table.get(), stream.get(), "mountinfo") : -ENOMEM;
    if (outcome < 0) return Error{"cannot parse the mount table: " + errno_text(-outcome)};
    for (libmnt_fs* mount = nullptr; mnt_table_next_fs(table.get(), iterator.get(), &mount) == 0;)
        entries.push_back(mount_entry_of(mount));
    return entries;
}

}  // namespace clusterd::os
