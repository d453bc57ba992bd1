// Finds the local Unix accounts that an application names, although they own none of its files. It blocks.
#pragma once

#include "clusterd/features/protect/machine/facts.hpp"

namespace clusterd::applications {

// The accounts for the other node: the owners in `owners`, and those that the files at `paths` name. Unless the application
// `serves_people`, as Samba does, a name counts only in a command or in a setting about accounts. A person's account gets no
// administrative group, and no shell unless one of the application's processes runs as it.
std::vector<procedures::NeededAccount> accounts_of_application(PathFacts owners, Texts const& paths,
                                                               std::set<std::uint32_t> const& process_users, bool serves_people);

}  // namespace clusterd::applications
