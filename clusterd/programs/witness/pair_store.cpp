#include "clusterd/programs/witness/pair_store.hpp"

#include <thread>

namespace clusterd::witness {
namespace {

constexpr std::size_t largest_small_object = 8U << 10U;
constexpr auto time_per_written_byte = std::chrono::nanoseconds(100);  // One pair may write large objects at 10 MB/s.

}  // namespace

std::optional<PairObject> PairStore::cached(std::string const& name) {
    std::lock_guard const lock(memory_mutex_);
    auto const found = small_objects_.find(name);
    return found == small_objects_.end() ? std::nullopt : std::optional(found->second);
}

void PairStore::remember(std::string const& name, std::optional<PairObject> const& object) {
    std::lock_guard const lock(memory_mutex_);
    small_objects_.erase(name);
    if (object && object->bytes.size() <= largest_small_object) small_objects_.emplace(name, *object);
}

Result<bool> PairStore::is_restored() {
    if (restored_) return *restored_;
    auto found = files_.is_restored_copy();
    if (found) restored_ = *found;
    return found;
}

Result<PairObject> PairStore::load(std::string const& name) {
    if (auto known = cached(name)) return std::move(*known);
    auto const restored = is_restored();
    if (!restored) return restored.failure();
    auto object = files_.read(name);
    if (!object) return object;
    if (*restored && name == "header" && !object->etag.empty()) object->etag.insert(1, "restored-");
    remember(name, *object);
    return object;
}

Result<PairObject> PairStore::read(std::string const& name) {
    std::lock_guard const lock(disk_mutex_);
    return load(name);
}

// The wait is outside the lock of the disk, so that a large write does not delay the pair's slots.
void PairStore::throttle(std::size_t bytes) {
    if (bytes <= largest_small_object) return;
    std::unique_lock lock(memory_mutex_);
    auto const turn = std::max(next_large_write_, std::chrono::steady_clock::now());
    next_large_write_ = turn + static_cast<std::int64_t>(bytes) * time_per_written_byte;
    lock.unlock();
    std::this_thread::sleep_until(turn);
}

Result<std::string> PairStore::write(std::string const& name, std::string const& bytes, WriteCondition const& condition) {
    throttle(bytes.size());
    std::lock_guard const lock(disk_mutex_);
    if (condition.only_if_absent || !condition.if_match.empty()) {
        auto const current = load(name);
        if (!current) return current.failure();
        if (condition.only_if_absent && !current->etag.empty()) return std::string();
        if (!condition.if_match.empty() && condition.if_match != current->etag) return std::string();
    }
    auto const restored = is_restored();
    if (!restored) return restored.failure();
    // A node's test write must not succeed while the larger writes of a takeover would fail.
    if (auto const reserved = files_.reserve(); !reserved && name.starts_with("probe-")) return reserved.failure();
    if (*restored && name == "header") {
        if (auto const accepted = files_.accept_copy(); !accepted) return accepted.failure();
        restored_ = false;
    }
    auto const object = files_.write(name, bytes);
    remember(name, object ? std::optional(*object) : std::nullopt);
    if (!object) return object.failure();
    return object->etag;
}

}  // namespace clusterd::witness
