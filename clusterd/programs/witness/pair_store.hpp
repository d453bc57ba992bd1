// The objects of one pair.
//
// The condition of a write is checked and the write is performed in one step. A write is on the disk before it is acknowledged,
// and before any reader sees it. A version is random, so it never returns, and it survives a restart. All functions are
// thread-safe.
//
// If the files were restored from a backup, the header's ETag begins with "restored-" until the header is written again. Nodes do
// not count such a witness as a vote, and rewrite the header when they are joined.
#pragma once

#include "clusterd/programs/witness/object_files.hpp"

#include <chrono>
#include <map>
#include <mutex>
#include <optional>
#include <string>

namespace clusterd::witness {

struct WriteCondition {
    std::string if_match;  // Empty means any version, or none.
    bool only_if_absent = false;
};

class PairStore {
public:
    PairStore(UniqueFd directory, std::string path) : files_(std::move(directory), std::move(path)) {}

    // Never waits for the disk. Small objects are kept in memory after their first use.
    std::optional<PairObject> cached(std::string const& name);
    Result<PairObject> read(std::string const& name);
    // Returns the new ETag, or an empty text if the condition does not hold.
    Result<std::string> write(std::string const& name, std::string const& bytes, WriteCondition const& condition);

private:
    Result<bool> is_restored();
    Result<PairObject> load(std::string const& name);
    void remember(std::string const& name, std::optional<PairObject> const& object);
    void throttle(std::size_t bytes);

    ObjectFiles files_;
    std::optional<bool> restored_;  // It is determined before the first access.
    std::mutex disk_mutex_;         // One pair has only one access to the disk in progress.
    std::mutex memory_mutex_;       // It protects the members below, and is never held during an access to the disk.
    std::map<std::string, PairObject> small_objects_;
    std::chrono::steady_clock::time_point next_large_write_;
};

}  // namespace clusterd::witness
