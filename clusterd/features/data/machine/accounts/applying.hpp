// Decides how a node's local accounts are changed to match the record, and what it refuses. Pure.
//
// The node trusts only its own selection, files and sudoers. It grants no password, shell or privileged group, and changes no
// account that is privileged here, or that only has a recorded account's name or ID.
#pragma once

#include "clusterd/features/data/machine/accounts/recording.hpp"

namespace clusterd::accounts {

using procedures::AccountProblem;

struct AccountCommand {
    Key account = {};
    Texts words = {};
};

struct Application {
    std::vector<AccountCommand> commands = {};
    std::map<Key, AccountProblem> problems = {};
    std::map<Key, AccountSelection const*> covered = {};  // They point into the look.
};

// `memory` is that after the look.
Application plan_application(Record const& record, Memory const& memory, Look const& look, std::string const& node,
                             std::string const& peer);

}  // namespace clusterd::accounts
