// Everything that a node remembers about one set of files, except their contents. It is stored as one file, so it changes
// atomically.
#pragma once

#include "clusterd/features/data/machine/files/model/packing.hpp"

namespace clusterd::files {

inline constexpr std::size_t most_versions = 100;
inline constexpr std::uint64_t most_history_bytes = 256U << 20U;

struct Version {
    std::uint64_t number = 0;
    std::int64_t wall_ms = 0;
    std::string origin = {};
    Changes undo = {};  // It leads to the version before. It is empty for the oldest one.
};
BOOST_DESCRIBE_STRUCT(Version, (), (number, wall_ms, origin, undo))

// A step from one common version to the next.
struct Agreement {
    Hash from = {};
    bool from_nothing = false;
    Changes changes = {};
};
BOOST_DESCRIBE_STRUCT(Agreement, (), (from, from_nothing, changes))

struct Ledger {
    Manifest common = {};  // The last version that both nodes had.
    Agreement proposed = {};
    Hash proposed_id = {};
    Manifest current = {};
    Changes unwritten = {};  // What must still be written to the tree. `current` has the entries that it may replace.
    std::string unwritten_origin = {};
    Paths offered = {};
    Paths mounts = {};       // The mount points in and above the tree.
    bool owner = false;      // The node has owned the group ever since the last scan.
    std::string lacks = {};  // Names the other node's changes that had not arrived at the last comparison.
    std::vector<Version> versions = {};

    std::uint64_t version() const { return versions.empty() ? 0 : versions.back().number; }
    // Changes `current`. Returns whether old versions were dropped.
    bool add_version(Changes const& changes, std::string const& origin, std::int64_t wall_ms);
    Manifest manifest_of(std::uint64_t number) const;
    // Whether the node has had the path like this ever since it first saw the set.
    bool is_original(std::string const& path) const;
    Manifest common_after(Agreement const& agreement) const;
    std::set<Hash> needed_contents() const;
};
BOOST_DESCRIBE_STRUCT(Ledger, (),
                      (common, proposed, proposed_id, current, unwritten, unwritten_origin, offered, mounts, owner, lacks,
                       versions))

}  // namespace clusterd::files
