// See block_reader.hpp.
#include "resources/storage/block_reader.hpp"

#include "clusterd/platform/os/unique_fd.hpp"
#include "resources/storage/disk_identity.hpp"

#include <fmt/format.h>

#include <fcntl.h>
#include <linux/fs.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <unistd.h>
#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <memory>

namespace clusterd {
namespace {

constexpr std::size_t alignment = 4096;  // of memory and length: enough for every device's sectors
constexpr std::size_t wanted = (identity_bytes + alignment - 1) / alignment * alignment;

}  // namespace

Result<BlockDevice> BlockReader::read(std::string const& path, bool or_file) {
    struct stat st {};
    BlockDevice found;
    if (stat(path.c_str(), &st) != 0) return Error{fmt::format("{}: {}", path, std::strerror(errno))};
    bool const is_file = or_file && S_ISREG(st.st_mode);
    if (!S_ISBLK(st.st_mode) && !is_file) return Error{path + " is not a block device"};
    UniqueFd const file(open(path.c_str(), O_RDONLY | O_DIRECT | O_CLOEXEC));
    if (!file) return Error{fmt::format("{}: {}", path, std::strerror(errno))};
    if (is_file)
        found.size = static_cast<std::uint64_t>(st.st_size);
    else if (ioctl(file.get(), BLKGETSIZE64, &found.size) != 0)
        return Error{fmt::format("{}: cannot determine the device's size: {}", path, std::strerror(errno))};
    struct Freed {
        void operator()(void* p) const { std::free(p); }
    };
    std::unique_ptr<void, Freed> const buffer(std::aligned_alloc(alignment, wanted));
    if (!buffer) return Error{path + ": cannot read the device: out of memory"};
    ssize_t const n = pread(file.get(), buffer.get(), wanted, 0);
    if (n < 0) return Error{fmt::format("{}: cannot read the device: {}", path, std::strerror(errno))};
    if (n == 0) return Error{path + ": the device is empty"};
    found.first_bytes.assign(static_cast<char const*>(buffer.get()), static_cast<std::size_t>(n));
    return found;
}

BlockReader::Seen BlockReader::look(Instant deadline) {
    auto device = patience_.run([path = path_, or_file = or_file_](auto const&) { return read(path, or_file); }, deadline, true);
    if (!device) return {};
    return {true, std::move(*device)};
}

}  // namespace clusterd
