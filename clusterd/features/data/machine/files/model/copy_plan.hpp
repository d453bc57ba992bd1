// Decides what is copied. It is a pure function of the last common version and of what each node has changed since.
#pragma once

#include "clusterd/features/data/machine/files/model/manifest.hpp"

#include <array>
#include <optional>

namespace clusterd::files {

enum class TreeState : std::uint8_t { whole, missing, emptied, unmounted };

// One node's files, as of its last scan.
struct View {
    Hash common_id = {};
    Hash proposed_id = {};      // A next common version, which the other node may have stored already.
    std::uint64_t version = 0;  // It is 0 if the node has never had the files.
    bool owner = false;
    TreeState state = TreeState::whole;
    Changes changes = {};
    Paths offered = {};               // The changes that were made while the node owned the group.
    std::vector<Entry> parents = {};  // The directories above the set, nearest first.

    bool exists() const { return version != 0 && state != TreeState::missing; }
};

struct PushOrder {
    std::size_t source = 0;
    Paths paths = {};  // With everything below them. If empty, the whole set is pushed.
};

struct Comparison {
    Manifest const* common =
        nullptr;  // It is null if the nodes remember different common versions. Each view then lists all files.
    std::array<View, 2> views = {};
    bool is_secret = false;  // A node that has never had the file gets it.
    std::array<bool, 2> rejected = {};
    std::array<bool, 2> refused = {};  // The other node could not start with this node's changes.
    Paths tied = {};                   // They belong to the same change as a path that cannot be copied.
    std::optional<PushOrder> push = {};
};

enum class Obstruction : std::uint8_t {
    not_by_owner,
    both_changed,
    never_equal,
    directory,
    tree_gone,
    rejected,
    refused,
    tied,
    packaged,  // Each node has the file as its own version of a package installed it.
    next_turn
};

struct Difference {
    Obstruction why = {};
    std::size_t node = 0;  // The node that has changed, where only one has.
    std::array<Entry, 2> entries = {};
};

// Files are copied in one direction at a time.
struct CopyPlan {
    std::size_t source = 0;
    std::map<std::string, Difference> copies = {};
    std::map<std::string, Difference> remaining = {};
    Changes agreed = {};  // What becomes part of the common version, including the copies.
};

CopyPlan plan_copies(Comparison const& comparison);

// Whether this absolute path is a tool's record or backup, which no service reads. A conflict in it is harmless.
bool is_by_product(std::string const& path);

}  // namespace clusterd::files
