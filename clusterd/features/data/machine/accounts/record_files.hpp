// Stores the record on the node, and on a group's filesystem for a node that was off. It blocks, and throws Stop.
#pragma once

#include "clusterd/features/data/machine/accounts/recording.hpp"

namespace clusterd::accounts {

class AccountsFile {
public:
    explicit AccountsFile(std::string const& state_directory) : path_(state_directory + "/accounts.json") {}

    // A damaged file counts as none, which is safe: the node then takes the peer's record, and records no removal.
    void load(Record& record, Memory& memory);
    // Writes only if something has changed.
    void store(Record const& record, Memory const& memory);

private:
    std::string path_, text_;
};

// Both do nothing unless a filesystem is mounted there.
Record record_on(std::string const& mount);
void store_record_on(std::string const& mount, Record const& record);

}  // namespace clusterd::accounts
