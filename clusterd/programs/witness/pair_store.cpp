#include "clusterd/programs/witness/pair_store.hpp"

#include "clusterd/core/model/text.hpp"
#include "clusterd/platform/os/files.hpp"
#include "clusterd/programs/witness/directory.hpp"

#include <fcntl.h>
#include <thread>

namespace clusterd::witness {
namespace {

constexpr std::size_t version_length = 32;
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

Result<PairObject> PairStore::load(std::string const& name) {
    if (auto known = cached(name)) return std::move(*known);
    std::string const path = path_ + "/" + name;
    // A write that failed, or whose server was killed, may be visible without being durable.
    if (::fsync(directory_.get()) != 0) return Error{path_ + " cannot be synced: " + errno_text()};
    UniqueFd const file(::openat(directory_.get(), name.c_str(), O_RDONLY | O_CLOEXEC | O_NOFOLLOW));
    if (!file && errno != ENOENT) return Error{path + " cannot be opened: " + errno_text()};
    PairObject object;
    if (file) {
        auto const content = os::read_up_to(file.get(), version_length + 1 + object_limit(name));
        if (!content) return Error{path + " cannot be read: " + content.error()};
        if (content->find_first_not_of("0123456789abcdef") != version_length || (*content)[version_length] != '\n')
            return Error{path + " is damaged. On a node of the pair, run 'clusterctl quorum replace' with --force"};
        object = {'"' + content->substr(0, version_length) + '"', content->substr(version_length + 1)};
    }
    remember(name, object);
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
    std::string const version = random_hex(version_length);
    if (auto const written = os::replace_file_in(directory_.get(), path_, name, version + "\n" + bytes); !written) {
        remember(name, std::nullopt);
        return written.failure();
    }
    PairObject const object{'"' + version + '"', bytes};
    remember(name, object);
    return object.etag;
}

}  // namespace clusterd::witness
