// Reads this machine's account files and sudoers. It blocks, needs root for shadow and sudoers, and throws Stop.
#pragma once

#include "clusterd/features/data/machine/accounts/recording.hpp"

namespace clusterd::accounts {

Stamps read_stamps();

// Only the tables and the stamps are filled in. They are from one moment, at which no account tool was at work.
Look look_at_accounts();

}  // namespace clusterd::accounts
