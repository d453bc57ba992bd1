// Decides which changes of a node's local accounts enter the record. Pure.
//
// Only a difference between two looks at the owner's files is a change. What a node merely lacks is never recorded.
#pragma once

#include "clusterd/features/data/machine/accounts/selection.hpp"

#include <array>

namespace clusterd::accounts {

// For passwd, group and shadow: when each was written, and when the account tools last made a backup of it.
struct Stamps {
    std::array<std::int64_t, 3> written = {}, backed_up = {};
    bool operator==(Stamps const&) const = default;
};

// What a node remembers of its last look.
struct Memory {
    AccountSelections selections = {};  // It is empty before the first look.
    Stamps stamps = {};
    Record seen = {};    // While an account may not follow, this keeps its facts from before.
    Keys standing = {};  // These local accounts are the recorded ones. Any other of a recorded name is a clash.
    Keys agreed = {};    // These IDs, locks and expiry dates had the recorded value, and have not changed here since.
    Keys own = {};       // The accounts that the node had when it first looked as a standby. They do not follow.
};

struct Look {
    Tables tables = {};
    Stamps stamps = {};
    AccountSelections selections = {};
    std::int64_t now_ms = 0;
};

// Whether older files have been put in place since the last look, or accounts have come or gone without the account tools.
bool is_restored(Memory const& memory, Look const& look);

// Call it also after each merge and after applying the record.
void record_changes(Record& record, Memory& memory, Look const& look);

}  // namespace clusterd::accounts
