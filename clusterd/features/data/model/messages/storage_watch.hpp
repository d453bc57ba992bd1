// The lines between the duty "storage" and its job. The duty's first line is a list of places, and each later line asks for a test
// of them all. The job returns the list whenever a state has changed.
#pragma once

#include "clusterd/core/model/result.hpp"
#include "clusterd/core/model/storage_fault.hpp"

#include <string>
#include <string_view>
#include <vector>

namespace clusterd {

// One of the first three members is set, or `shared_device`.
struct StoragePlace {
    std::string directory = {};
    std::string postgres_cluster = {};  // Debian's VERSION/NAME, which stands for its data directory.
    std::string drbd = {};              // It stands for this node's disk of that mirror.
    std::string folder = {};            // Only this part of the directory is meant, and only if it is on another filesystem.
    std::string shared_device = {};     // Its errors do not count, because a reservation may refuse the standby's reads.
    bool operator==(StoragePlace const&) const = default;
};

struct StorageState {
    StorageFault fault = StorageFault::none;
    std::string path = {}, error = {};
    std::int64_t since_ns = 0, tested_ns = 0, test_took_ns = 0;  // As in event::StorageObserved.
    bool crawls = false;
    std::string device = {};  // As in Finding.
    bool lacks_inodes = false;
    bool operator==(StorageState const&) const = default;
};

struct StorageList {
    std::vector<StoragePlace> places = {};
    std::vector<StorageState> states = {};  // In the order of the places.
};

std::string storage_json(StorageList const& list);
Result<StorageList> parse_storage(std::string_view line);

}  // namespace clusterd
