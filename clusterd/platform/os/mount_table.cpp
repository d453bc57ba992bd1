#include "clusterd/platform/os/mount_table.hpp"

#include "clusterd/core/model/text.hpp"
#include "clusterd/platform/os/files.hpp"

#include <libmount.h>
#include <cstdio>
#include <memory>

namespace clusterd::os {
namespace {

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

Result<std::vector<MountEntry>> parse_mount_table(std::string_view mountinfo) {
    std::vector<MountEntry> entries;
    std::string text = without_root_source(mountinfo);
    if (text.empty()) return entries;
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
