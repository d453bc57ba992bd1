// See reservation.hpp.
#include "resources/storage/reservation.hpp"

#include "resources/storage/reservation_device.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <thread>

namespace clusterd {
namespace {

using Answer = ReservationDevice::Answer;

constexpr int rounds = 8;  // both nodes may be at it at once, until the permit of one has ended
constexpr std::chrono::milliseconds calm{100};

bool has(Reservations const& r, ReservationKey key) { return std::find(r.keys.begin(), r.keys.end(), key) != r.keys.end(); }

// Mine, and nobody else may write.
bool is_ours_alone(Reservations const& r, ReservationKey key) { return r.holder == key && r.registrants_only && r.keys.size() == 1 && r.keys[0] == key; }

std::string stranger(std::string const& path, Reservations const& r, ReservationKey mine) {
    auto keys = r.keys;
    if (r.holder != 0) keys.push_back(r.holder);
    for (ReservationKey const key : keys)
        if (!same_cluster(mine, key))
            return fmt::format(
                "{0} has a foreign reservation (key {1:#018x}), made by another cluster or manually. Check who uses the disk. If you are certain that the disk is unused, run "
                "`sg_persist --out --register-ignore --param-sark=1 {0}`, then `sg_persist --out --clear --param-rk=1 {0}`",
                path, key);
    return {};
}

// Not while the other node is at it, too: a preemption that meets another request of the node that it ends stops Linux' own target (LIO) for good, with all its
// disks (https://lore.kernel.org/target-devel/3ee76029-a49c-e5ce-39c8-62af5f4ce711@zoner.cz/). So what was seen has to stand for a while, and who holds the disk gives way.
Result<Answer> end_others(ReservationDevice const& device, Reservations const& seen, ReservationKey mine) {
    std::this_thread::sleep_for(seen.holder == mine ? 2 * calm : calm);
    auto const now = device.read();
    if (!now) return Error{now.error()};
    if (now->holder != seen.holder || !has(*now, mine)) return Answer::conflict;
    if (seen.holder != mine) return device.preempt(mine, seen.holder);  // from then on the other node's writes are refused
    Result<Answer> last = Answer::done;
    for (ReservationKey const key : now->keys)
        if (last && has(seen, key) && key != mine && same_cluster(mine, key)) last = device.preempt(mine, key);
    return last;
}

// What an answer of `conflict` means is seen in the next round: the other's key may have gone by itself, or mine.
Result<Answer> one_round(ReservationDevice const& device, Reservations const& seen, ReservationKey mine) {
    if (!has(seen, mine))
        if (auto const registered = device.register_key(mine); !registered || *registered == Answer::conflict) return registered;
    return seen.holder == 0 ? device.reserve(mine) : end_others(device, seen, mine);
}

}  // namespace

Result<Done> claim_disk(std::string const& path, ClaimOf const& mine, std::function<bool()> const& wanted) {
    auto const device = ReservationDevice::open(path);
    if (!device) return Error{device.error()};
    Error why{fmt::format("cannot reserve {}: {} is claiming the disk at the same time", path, mine.peer)};
    for (int round = 0; round <= rounds; ++round) {
        auto const seen = device->read();
        if (!seen) {
            why.message = seen.error();
            break;
        }
        if (is_ours_alone(*seen, mine.key)) return Done{};
        if (auto const other = stranger(path, *seen, mine.key); !other.empty()) {
            why.message = other;
            break;
        }
        if (!wanted()) {  // not before the read: see the promises
            why.message = path + " could not be reserved in time";
            break;
        }
        if (auto const done = one_round(*device, *seen, mine.key); !done) {
            why.message = done.error();
            break;
        }
    }
    [[maybe_unused]] auto const undone = device->unregister(mine.key);  // who is registered may write
    return why;
}

ReservationStanding look_at_claim(std::string const& path, ClaimOf const& mine, std::function<bool()> const& wanted) {
    auto const device = ReservationDevice::open(path);
    if (!device) return {ReservationStanding::Kind::unreadable, device.error()};
    auto const seen = device->read();
    if (!seen) return {ReservationStanding::Kind::unreadable, seen.error()};
    if (is_ours_alone(*seen, mine.key)) return {};
    if (seen->holder == mine.key && seen->registrants_only) {
        if (wanted()) {
            [[maybe_unused]] auto const ended = end_others(*device, *seen, mine.key);  // looked at again soon
        }
        return {};
    }
    if (seen->holder == 0 || same_node(mine.key, seen->holder))
        return {ReservationStanding::Kind::forgotten, fmt::format("the reservation of {} is gone: the disk lost power, or the reservation was cleared outside the cluster. The disk will be reserved again", path)};
    if (same_cluster(mine.key, seen->holder))
        return {ReservationStanding::Kind::taken, fmt::format("{0} has taken over {1} (key {2:#018x}). The disk now rejects this node's writes, so the resources that use the disk are stopped on this node. "
                                                   "If this takeover was not expected, see `clusterctl why {0}`, then move the group back",
                                                   mine.peer, path, seen->holder)};
    return {ReservationStanding::Kind::taken, stranger(path, *seen, mine.key)};
}

namespace {

bool register_path(DiskPath const& path, ReservationKey mine, std::function<bool()> const& wanted) {
    auto const device = ReservationDevice::open(path.device);
    if (!device) return false;
    auto const seen = device->read();
    if (!seen || seen->holder != mine || !wanted()) return false;
    if (!device->register_here(mine)) return false;
    auto const now = device->read();
    if (!now || now->holder == mine) return true;
    [[maybe_unused]] auto const undone = device->unregister(mine);
    return false;
}

}  // namespace

void NewPaths::claims() {
    std::lock_guard lock(known_->mutex);
    known_->registered.clear();  // not all may have answered: the first look asks each once more
}

void NewPaths::look(ReservationKey mine, std::function<bool()> const& wanted) {
    auto const paths = running_paths(device_);
    std::lock_guard lock(known_->mutex);
    std::erase_if(known_->registered, [&](DiskPath const& path) { return std::find(paths.begin(), paths.end(), path) == paths.end(); });
    for (DiskPath const& path : paths) {
        if (known_->registered.contains(path) || !known_->under_way.insert(path).second) continue;
        std::thread([known = known_, path, mine, wanted] {
            bool const done = register_path(path, mine, wanted);
            std::lock_guard inner(known->mutex);
            known->under_way.erase(path);
            if (done) known->registered.insert(path);
        }).detach();
    }
}

Result<Done> release_disk(std::string const& path, ReservationKey key) {
    auto const device = ReservationDevice::open(path);
    if (!device) return Error{device.error()};
    if (auto const released = device->unregister(key); !released) return Error{released.error()};
    return Done{};
}

}  // namespace clusterd
