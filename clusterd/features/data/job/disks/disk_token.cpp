#include "clusterd/features/data/job/disks/disk_token.hpp"

#include "clusterd/core/model/text.hpp"
#include "clusterd/features/data/job/mirrors/backing_disk.hpp"
#include "clusterd/features/data/job/mirrors/storage_tools.hpp"
#include "clusterd/platform/os/files.hpp"

#include <fmt/format.h>

#include <fcntl.h>
#include <linux/fiemap.h>
#include <linux/fs.h>
#include <sched.h>
#include <sys/ioctl.h>
#include <sys/mount.h>
#include <unistd.h>
#include <array>
#include <random>

namespace clusterd::disks {
namespace {

constexpr std::size_t token_block = 4096;

std::int64_t offset_on_disk(int file) {
    alignas(fiemap) std::array<char, sizeof(fiemap) + sizeof(fiemap_extent)> request{};
    auto* const map = reinterpret_cast<fiemap*>(request.data());
    map->fm_length = token_block;
    map->fm_extent_count = 1;
    if (::ioctl(file, FS_IOC_FIEMAP, map) != 0 || map->fm_mapped_extents != 1)
        throw std::runtime_error("cannot locate the test block on the disk: " + errno_text());
    fiemap_extent extent{};
    std::memcpy(&extent, request.data() + sizeof(fiemap), sizeof extent);
    return static_cast<std::int64_t>(extent.fe_physical);
}

// The file has no name, so its block is free again when it is closed.
procedures::DiskToken write_unnamed_file(std::string const& directory) {
    std::random_device random("/dev/urandom");
    std::string const text = fmt::format("{:08x}{:08x}{:08x}{:08x}", random(), random(), random(), random());
    UniqueFd const file(::open(directory.c_str(), O_TMPFILE | O_WRONLY | O_CLOEXEC, 0600));
    if (!file || !os::write_all(file.get(), text + std::string(token_block - text.size(), '\0')) || ::fsync(file.get()) != 0)
        throw std::runtime_error("cannot write a test block to the filesystem: " + errno_text());
    return {offset_on_disk(file.get()), text};
}

}  // namespace

// No other process sees the mount, and it ends with this one.
procedures::DiskToken write_disk_token(procedures::DiskMount const& filesystem) {
    mirrors::examine_disk(filesystem.device);  // It refuses a disk that is in use, and drops this node's cache of it.
    if (::unshare(CLONE_NEWNS) != 0 || ::mount(nullptr, "/", nullptr, MS_REC | MS_SLAVE, nullptr) != 0)
        throw std::runtime_error("cannot create a mount namespace: " + errno_text());
    mirrors::run_tool({"mount", "--no-mtab", "-t", filesystem.type, "-o",
                       filesystem.options + (filesystem.options.empty() ? "" : ",") + "rw,nodiscard", "--", filesystem.device,
                       filesystem.mount});
    procedures::DiskToken token = write_unnamed_file(filesystem.mount);
    if (::umount(filesystem.mount.c_str()) != 0) throw std::runtime_error("cannot unmount the filesystem: " + errno_text());
    return token;
}

bool has_disk_token(std::string const& device, procedures::DiskToken const& token) {
    constexpr auto block_bytes = static_cast<std::int64_t>(token_block);
    alignas(token_block) std::array<char, token_block> block{};
    UniqueFd const disk(::open(device.c_str(), O_RDONLY | O_DIRECT | O_CLOEXEC));
    if (!disk || token.offset < 0 || ::pread(disk.get(), block.data(), block.size(), token.offset / block_bytes * block_bytes) < 0)
        throw std::runtime_error(fmt::format("cannot read {}: {}", device, errno_text()));
    return std::string_view(block.data(), block.size())
        .substr(static_cast<std::size_t>(token.offset % block_bytes))
        .starts_with(token.text);
}

}  // namespace clusterd::disks
