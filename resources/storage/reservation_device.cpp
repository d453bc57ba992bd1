// See reservation_device.hpp.
#include "resources/storage/reservation_device.hpp"

#include "resources/storage/multipath.hpp"
#include "resources/storage/scsi_reservation.hpp"

#include <fmt/format.h>

#include <fcntl.h>
#include <linux/pr.h>
#include <scsi/sg.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>
#include <algorithm>
#include <cerrno>
#include <condition_variable>
#include <cstring>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <thread>
#include <utility>

namespace clusterd {
namespace {

// Linux 7.0; Debian 12's headers don't have them.
struct ReadKeys {
    std::uint32_t generation, count;  // count: room in `keys`, then how many there are
    std::uint64_t keys;               // their address
};
struct ReadReservation {
    std::uint64_t key;
    std::uint32_t generation, type;
};
constexpr unsigned long read_keys_request = _IOWR('p', 206, ReadKeys);
constexpr unsigned long read_reservation_request = _IOR('p', 207, ReadReservation);

constexpr std::size_t most_keys = 1024;
constexpr int tries = 3;  // the first request after a reset or a preemption may bring nothing but the news of that
constexpr std::chrono::milliseconds most_need{100};  // what a disk has begun is mostly over by then
constexpr std::chrono::seconds all_need{2};            // the same, where nothing can abort the rest
constexpr std::chrono::seconds one_is_ready_in{2}, all_paths_have{30}, other_paths_have{2};  // the last: once one has answered

// IOC_PR_* return what the driver says of its command: SCSI's status byte, or NVMe's status.
bool is_conflict(int returned) { return returned > 0 && ((returned & 0xff) == 0x18 || (returned & 0x7ff) == 0x83); }

template <class Parameters>
int request(int fd, unsigned long what, Parameters parameters) {
    int returned = 0;
    for (int i = 0; i < tries; ++i) {
        returned = ioctl(fd, what, &parameters);
        if (returned <= 0 || is_conflict(returned)) break;
    }
    return returned;
}

// A request to it is one to each of its paths; a SCSI command isn't.
bool is_mapped(int fd) {
    struct stat st {};
    return fstat(fd, &st) == 0 && access(fmt::format("/sys/dev/block/{}:{}/dm", major(st.st_rdev), minor(st.st_rdev)).c_str(), F_OK) == 0;
}

bool is_scsi(int fd) {
    int version = 0;
    return ioctl(fd, SG_GET_VERSION_NUM, &version) == 0;
}

// Every request that the disk has begun, of whatever node, is aborted; what this node misses of them the kernel sends again. Reservations stay.
bool reset_unit(int fd) {
    constexpr int no_escalate = 0x100;  // the kernel's SG_SCSI_RESET_NO_ESCALATE: of this disk alone, never its whole target or bus
    int what = SG_SCSI_RESET_DEVICE | no_escalate;
    return ioctl(fd, SG_SCSI_RESET, &what) == 0;
}

// Asks by all paths at once: what has cut one may be why this node takes over, and the kernel learns it seconds later. `work` also says whether its answer is good.
// Returns the first good answer, once the others have had their time; what hangs is left behind. Nothing, where none is good, or not within `patience`.
template <class T, class Work>
std::optional<Result<T>> by_each(std::vector<DiskPath> const& paths, Duration patience, Duration others_have, Work work) {
    struct Asked {
        std::mutex mutex;
        std::condition_variable changed;
        std::size_t answers = 0;
        std::optional<Result<T>> best;  // the first good one
    };
    auto const asked = std::make_shared<Asked>();
    for (DiskPath const& path : paths)
        std::thread([asked, work, path] {
            auto [answer, good] = work(path);
            std::lock_guard lock(asked->mutex);
            ++asked->answers;
            if (good && !asked->best) asked->best.emplace(std::move(answer));
            asked->changed.notify_all();
        }).detach();
    std::unique_lock lock(asked->mutex);
    auto const all = [&] { return asked->answers == paths.size(); };
    asked->changed.wait_for(lock, patience, [&] { return asked->best || all(); });
    if (asked->best) asked->changed.wait_for(lock, others_have, all);
    return std::exchange(asked->best, std::nullopt);
}

}  // namespace

Result<ReservationDevice> ReservationDevice::open_here(std::string const& path, std::string const& name) {
    // For reading: when one that was opened for writing is closed, udev looks at the whole disk anew.
    int const fd = ::open(path.c_str(), O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    if (fd < 0) return Error{fmt::format("{}: {}", path, std::strerror(errno))};
    fcntl(fd, F_SETFL, 0);  // a reset waits for an adapter that is recovering, instead of failing
    return ReservationDevice(name, fd);
}

// By multipath: the path that answers first, since the kernel would take one that it doesn't yet know to be dead. Where none is ready soon (another
// controller has to be woken up for that), the kernel's choice, which does so. A path is asked once at a time: what is silent may be so for minutes.
Result<ReservationDevice> ReservationDevice::open(std::string const& path) {
    static std::mutex mutex;
    static std::set<DiskPath> silent;
    auto paths = running_paths(path);
    {
        std::lock_guard lock(mutex);
        std::erase_if(paths, [](DiskPath const& each) { return silent.contains(each); });
        silent.insert(paths.begin(), paths.end());
    }
    if (paths.empty()) return open_here(path, path);
    auto found = by_each<ReservationDevice>(paths, one_is_ready_in, Duration{0}, [path](DiskPath const& each) -> std::pair<Result<ReservationDevice>, bool> {
        auto by = open_here(each.device, path);
        bool const ready = by && scsi::answers(by->fd_);
        std::lock_guard lock(mutex);
        silent.erase(each);
        return {std::move(by), ready};
    });
    return found ? std::move(*found) : open_here(path, path);
}
ReservationDevice::ReservationDevice(ReservationDevice&& other) noexcept : path_(std::move(other.path_)), fd_(std::exchange(other.fd_, -1)) {}
ReservationDevice::~ReservationDevice() {
    if (fd_ >= 0) close(fd_);
}

Error ReservationDevice::refused(char const* what, int returned) const {
    return Error{fmt::format("{}: {}: {}", path_, what, returned < 0 ? std::strerror(errno) : fmt::format("refused with status {:#x}; see dmesg", returned).c_str())};
}

Result<Reservations> ReservationDevice::read() const {
    std::vector<ReservationKey> keys(most_keys);
    ReadKeys registered{0, most_keys, reinterpret_cast<std::uint64_t>(keys.data())};
    ReadReservation held{};
    int returned = 0;
    for (int i = 0; i < tries; ++i)
        if (returned = ioctl(fd_, read_keys_request, &registered); returned <= 0) break;
    for (int i = 0; i < tries && returned == 0; ++i)
        if (returned = ioctl(fd_, read_reservation_request, &held); returned <= 0) break;
    if (returned == 0) {
        keys.resize(std::min<std::size_t>(registered.count, most_keys));
        std::sort(keys.begin(), keys.end());  // one for each path of a node
        keys.erase(std::unique(keys.begin(), keys.end()), keys.end());
        return Reservations{std::move(keys), held.key, held.type == PR_WRITE_EXCLUSIVE_REG_ONLY};
    }
    if (returned < 0 && errno != ENOTTY && errno != EOPNOTSUPP && errno != EINVAL) return refused("cannot read the disk's reservations", returned);
    if (auto by_scsi = scsi::read_reservations(fd_)) return std::move(*by_scsi);
    return Error{path_ + " does not report persistent reservations. A SCSI disk (SAS, FC, iSCSI) must support persistent reservations, and other disks also need Linux 7.0; see `sg_persist --read-keys " + path_ + "`"};
}

// Path by path, since the kernel's own request to a multipath device registers nothing at all where one is down. What hangs there and is done late finds an
// owner who ends it.
Result<ReservationDevice::Answer> ReservationDevice::change_key(ReservationKey from, ReservationKey to, bool ignore) const {
    auto const paths = running_paths(path_);
    if (paths.empty()) return change_key_here(from, to, ignore);
    auto const answer = by_each<Answer>(paths, all_paths_have, other_paths_have, [=](DiskPath const& path) -> std::pair<Result<Answer>, bool> {
        auto const by = open_here(path.device, path.device);
        Result<Answer> const one = by ? by->change_key_here(from, to, ignore) : Result<Answer>(Error{by.error()});
        return {one, one && *one == Answer::done};
    });
    return answer ? *answer : change_key_here(from, to, ignore);  // what the path in use says to it
}

Result<ReservationDevice::Answer> ReservationDevice::register_here(ReservationKey key) const {
    for (bool const outlasts : {true, false})
        if (auto const by_scsi = scsi::change_key(fd_, 0, key, false, outlasts)) return *by_scsi;
    return Error{path_ + ": cannot register this node's reservation key"};
}

Result<ReservationDevice::Answer> ReservationDevice::change_key_here(ReservationKey from, ReservationKey to, bool ignore) const {
    int const returned = request(fd_, IOC_PR_REGISTER, pr_registration{from, to, ignore ? PR_FL_IGNORE_KEY : 0u, 0});
    if (returned == 0) return Answer::done;
    if (is_conflict(returned)) return Answer::conflict;
    Error const error = refused("cannot register this node's reservation key", returned);
    if (!is_mapped(fd_))
        if (auto const by_scsi = scsi::change_key(fd_, from, to, ignore, false)) return *by_scsi;
    return error;
}
Result<ReservationDevice::Answer> ReservationDevice::register_key(ReservationKey key) const { return change_key(0, key, true); }
Result<ReservationDevice::Answer> ReservationDevice::unregister(ReservationKey key) const { return change_key(key, 0, false); }

Result<ReservationDevice::Answer> ReservationDevice::reserve(ReservationKey key) const {
    int const returned = request(fd_, IOC_PR_RESERVE, pr_reservation{key, PR_WRITE_EXCLUSIVE_REG_ONLY, 0});
    if (returned == 0) return Answer::done;
    if (is_conflict(returned)) return Answer::conflict;
    return refused("cannot reserve the disk", returned);
}

// SCSI's PREEMPT AND ABORT is one request for both, but Linux' own target (LIO), which many disk cabinets are built on, can wait for itself in it; then the disk
// hangs for both nodes until the cabinet is restarted. So: first the other node's right, then what it has under way. Between them a pause, since that
// target also forgets a write whose data it was just about to ask for, and the reset then waits 30 s for it
// (seen in tests/vm: every few takeovers from a busy owner; with a pause of 50 ms in none of 20).
Result<ReservationDevice::Answer> ReservationDevice::preempt(ReservationKey mine, ReservationKey other) const {
    pr_preempt const parameters{mine, other, PR_WRITE_EXCLUSIVE_REG_ONLY, 0};
    bool const scsi = is_scsi(fd_);
    if (!scsi) {
        int const returned = request(fd_, IOC_PR_PREEMPT_ABORT, parameters);
        if (returned == 0) return Answer::done;
        if (is_conflict(returned)) return Answer::conflict;
    }
    int const returned = request(fd_, IOC_PR_PREEMPT, parameters);
    if (is_conflict(returned)) return Answer::conflict;
    if (returned != 0) return refused("cannot preempt the other node's reservation", returned);
    std::this_thread::sleep_for(most_need);
    if (!scsi || !reset_unit(fd_)) std::this_thread::sleep_for(all_need);
    return Answer::done;
}

}  // namespace clusterd
