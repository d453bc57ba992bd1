#include "clusterd/adapters/quorum/admin.hpp"

#include "clusterd/adapters/quorum/refusal.hpp"
#include "clusterd/core/model/catalogue.hpp"
#include "clusterd/core/model/disk_id.hpp"
#include "clusterd/adapters/quorum/http_store.hpp"
#include "clusterd/adapters/quorum/signatures.hpp"
#include "clusterd/adapters/quorum/witness.hpp"
#include "clusterd/core/model/text.hpp"
#include "clusterd/platform/os/files.hpp"
#include "clusterd/platform/os/mount_table.hpp"

#include <algorithm>
#include <cerrno>
#include <climits>
#include <cstdlib>
#include <cstring>
#include <fcntl.h>
#include <sodium.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

namespace clusterd {

namespace {

bool names_the_same(std::string const& a, std::string const& b) {
    if (a == b) return true;
    char ra[PATH_MAX], rb[PATH_MAX];
    return ::realpath(a.c_str(), ra) && ::realpath(b.c_str(), rb) && std::string_view(ra) == rb;
}

// Where a device of this number is mounted, as this mount namespace sees it.
std::string mounted_at(dev_t device) {
    auto const mounts = os::read_mount_table();
    if (!mounts) return {};
    for (os::MountEntry const& mount : *mounts)
        if (mount.device == device) return mount.mount_point;
    return {};
}

// The kernel grants O_EXCL on a device only where no filesystem, swap, RAID or device mapper has it, in any namespace.
Result<Done> refuse_if_in_use(std::string const& path, struct stat const& st, int fd) {
    int const open_error = errno;  // Reading the mount table changes errno.
    if (std::string const point = mounted_at(st.st_rdev); !point.empty()) return Error{path + " is mounted at " + point + ". Unmount it, or use another device"};
    if (fd < 0 && open_error == EBUSY) return Error{path + " or one of its partitions is in use (mounted, swap, RAID or LVM). Use another device"};
    if (fd < 0) return Error{path + " can't be opened: " + errno_text(open_error)};
    return Done{};
}

Result<Done> create_file(std::string const& path) {
    UniqueFd const fd(::open(path.c_str(), O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600));
    if (fd.get() < 0) return Error{path + " can't be created: " + errno_text()};
    return os::sync_directory_of(path);
}

Result<Done> grow(std::string const& path) {
    UniqueFd const fd(::open(path.c_str(), O_RDWR | O_CLOEXEC));
    if (fd.get() < 0) return Error{path + " can't be opened: " + errno_text()};
    if (int const err = ::posix_fallocate(fd.get(), 0, static_cast<off_t>(min_disk_bytes)); err != 0)
        return Error{path + " can't be extended to " + std::to_string(min_disk_bytes) + " bytes: " + std::strerror(err)};
    return ::fsync(fd.get()) == 0 ? Result<Done>(Done{}) : Error{path + " can't be synced to disk: " + errno_text()};
}

// What the device carries, in words; empty: nothing.
Result<std::string> carried(DiskFile& disk, std::string const& kind) {
    if (disk.facts().bytes >= disk_block) {
        BlockBuffer block(disk_block);
        if (auto const got = disk.read(0, block); !got) return got.failure();
        if (looks_like_disk_header(block.view())) {
            auto const header = decode_disk_header(block.view());
            return header ? "the " + kind + " of the cluster '" + header->cluster + "' (" + uuid_text(header->uuid) + ")" : "a " + kind + " whose header can't be read";
        }
    }
    auto const contents = look_at(disk);
    if (!contents) return contents.failure();
    std::string text;
    for (auto const& s : contents->signatures) text += (text.empty() ? "" : ", ") + s.name;
    if (text.empty() && contents->data_at) text = "data of an unknown kind (at byte " + std::to_string(*contents->data_at) + ")";
    return text;
}

Result<DiskHeader> header_on(DiskFile& disk) {
    BlockBuffer block(disk_block);
    if (auto const got = disk.read(0, block); !got) return got.failure();
    return decode_disk_header(block.view());
}

Result<Done> zero(DiskFile& disk, std::uint64_t from, std::uint64_t to) {
    constexpr std::uint64_t step = 1u << 20;
    for (std::uint64_t at = from; at < to; at += step) {
        BlockBuffer const zeros(static_cast<std::size_t>(std::min(step, to - at)));
        if (auto const done = disk.write(at, zeros); !done) return done;
    }
    return Done{};
}

// Everything of the layout is zeroed first, and what is known by its magic number at the end; the header is written last, so a
// disk that was half made is an uninitialised one.
Result<Done> lay_out(DiskFile& disk, DiskHeader const& header, bool wipe_tail) {
    std::uint64_t const blocks = disk.facts().bytes / disk_block * disk_block;
    std::uint64_t const end = std::min(blocks, std::max<std::uint64_t>(header.geometry.total(), 4u << 20));
    if (auto const done = zero(disk, 0, end); !done) return done;
    constexpr std::uint64_t tail = 192u << 10;
    if (wipe_tail && blocks > end)
        if (auto const done = zero(disk, std::max(end, blocks - tail), blocks); !done) return done;
    return disk.write(0, BlockBuffer(encode_disk_header(header)));
}

DiskHeader new_header(InitRequest const& request, std::uint64_t bytes) {
    DiskHeader header;
    header.cluster = request.cluster;
    if (request.uuid) header.uuid = *request.uuid;
    else randombytes_buf(header.uuid.data(), header.uuid.size());
    while ((header.disk & ~replaces_bit) == 0) randombytes_buf(&header.disk, sizeof header.disk);
    header.disk = request.uuid ? header.disk | replaces_bit : header.disk & ~replaces_bit;
    header.geometry = geometry_for(bytes);
    header.created_wall_ms = std::int64_t{::time(nullptr)} * 1000;
    if (request.before_writing) request.before_writing(header);
    return header;
}

Result<Done> check_request(InitRequest const& request) {
    if (sodium_init() < 0) return Error{"libsodium can't be initialised"};
    if (request.path.empty()) return Error{"the path is missing. Specify a block device or a file"};
    if (request.cluster.empty() || request.cluster.size() > max_cluster_name)
        return Error{"the cluster name must have 1 to " + std::to_string(max_cluster_name) + " characters"};
    if (!request.force.empty() && !names_the_same(request.path, request.force))
        return error_of(reasons::quorum_init_force_mismatch(request.force, request.path));
    return Done{};
}

// Why `content` isn't overwritten without --force. Whether the cluster that `header` names still runs is not known here.
Error refusal_to_overwrite(InitRequest const& request, std::string const& content, Result<DiskHeader> const& header) {
    std::string const& path = request.path;
    if (!header && header.failure().code == ReasonCode::newer_format)
        return {path + " was initialised by a newer clusterd, so nothing was written: " + header.error(), ReasonCode::newer_format};
    if (header && header->cluster == request.cluster && !request.uuid) return error_of(reasons::quorum_init_repeated(path, content));
    std::string const word = is_etcd_witness(path) ? '"' + path + '"' : path;
    std::string const command = request.uuid ? "replace " + word : "init " + word + " --cluster " + request.cluster;
    Error refusal = error_of(reasons::quorum_init_has_data(path, content, "clusterctl quorum " + command + " --force " + word));
    if (is_etcd_witness(path)) refusal.message += "\nTo share one etcd between clusters, end each URL with a path that no other cluster uses, such as /" + request.cluster;
    return refusal;
}

// The server is tried on an object of its own before anything that counts is written there.
Result<InitReport> witness_init(InitRequest const& request) {
    std::string const& url = request.path;
    auto const opened = open_object_store(url, request.access, std::chrono::seconds(10));
    if (!opened) return opened.failure();
    ObjectStore& store = **opened;
    InitReport report;
    auto const there = store.get({"header"}, 2 * disk_block);
    if (!there) return there.failure();
    if (there->front().exists) {
        std::string block = there->front().bytes;
        block.resize(disk_block);
        auto const header = decode_disk_header(block);
        report.overwritten = header ? "the witness of the cluster '" + header->cluster + "' (" + uuid_text(header->uuid) + ")" : "data that is not a witness header";
        if (request.force.empty()) return refusal_to_overwrite(request, report.overwritten, header);
    }
    std::string const probe = "probe-0";
    if (auto const written = store.put(probe, object_of("tried by clusterctl quorum init\n"), Unless::nothing()); !written) return written.failure();
    if (auto const good = prove_store(store, probe); !good) return good.failure();
    report.bytes = min_disk_bytes;
    report.access = request.access;
    report.header = new_header(request, report.bytes);
    if (auto const done = lay_out_witness(store, encode_disk_header(report.header)); !done) return done.failure();
    return report;
}

}  // namespace

bool was_refused(Error const& error) {
    return error.code == ReasonCode::quorum_init_has_data || error.code == ReasonCode::quorum_init_repeated ||
           error.code == ReasonCode::quorum_init_force_mismatch || error.code == ReasonCode::newer_format;
}

Result<InitReport> quorum_init(InitRequest const& request) {
    if (auto const good = check_request(request); !good) return good.failure();
    std::string const& path = request.path;
    if (is_witness(path)) {
        auto made = witness_init(request);
        if (!made) return with_remedy(made.failure());
        return made;
    }
    InitReport report;
    struct stat st {};
    if (::stat(path.c_str(), &st) != 0) {
        if (errno != ENOENT) return Error{path + ": " + errno_text()};
        if (path.rfind("/dev/", 0) == 0 && path.rfind("/dev/shm/", 0) != 0) return Error{path + " doesn't exist. Specify an existing device, or a file outside /dev"};
        if (auto const made = create_file(path); !made) return made.failure();
        report.created = true;
        if (::stat(path.c_str(), &st) != 0) return Error{path + ": " + errno_text()};
    }
    bool const device = S_ISBLK(st.st_mode);
    if (!device && !S_ISREG(st.st_mode)) return Error{path + " is neither a block device nor a regular file"};
    UniqueFd const held(device ? ::open(path.c_str(), O_RDWR | O_EXCL | O_CLOEXEC) : -1);  // until all is written
    if (device)
        if (auto const free = refuse_if_in_use(path, st, held.get()); !free) return free.failure();

    auto fail = [&](std::string why) -> Result<InitReport> {
        if (report.created) ::unlink(path.c_str());
        return Error{std::move(why)};
    };
    {
        auto disk = open_disk(path, DiskAccess::read);
        if (!disk) return fail(disk.error());
        auto const there = carried(**disk, is_witness(path) ? "witness data" : "quorum disk");
        if (!there) return fail(there.error());
        if (!there->empty() && request.force.empty()) return refusal_to_overwrite(request, *there, header_on(**disk));
        report.overwritten = *there;
        report.grown = !report.created && !device && (*disk)->facts().bytes < min_disk_bytes;
        if (device && (*disk)->facts().bytes < min_disk_bytes)
            return fail(path + " has " + std::to_string((*disk)->facts().bytes) + " bytes, but a quorum disk needs at least " + std::to_string(min_disk_bytes));
    }
    if (report.created || report.grown)
        if (auto const grown = grow(path); !grown) return fail(grown.error());
    auto disk = open_disk(path, DiskAccess::read_write);
    if (!disk) return fail(disk.error());
    report.bytes = (*disk)->facts().bytes;
    report.warning = (*disk)->facts().warning;
    report.header = new_header(request, report.bytes);
    if (auto const done = lay_out(**disk, report.header, !report.overwritten.empty()); !done) return fail(done.error());
    return report;
}

void quorum_undo(std::string const& path, InitReport const& made) {
    if (is_etcd_witness(path))
        if (auto const store = open_object_store(path, made.access, std::chrono::seconds(10))) [[maybe_unused]] auto const erased = erase_witness(**store, made.header.disk);
    if (is_witness(path)) return;
    if (made.created) {
        ::unlink(path.c_str());
        return;
    }
    auto disk = open_disk(path, DiskAccess::read_write);
    BlockBuffer block(disk_block);
    if (!disk || !(*disk)->read(0, block)) return;
    auto const header = decode_disk_header(block.view());
    if (!header || header->disk != made.header.disk) return;
    [[maybe_unused]] auto const blanked = zero(**disk, 0, disk_block);
}

}  // namespace clusterd
