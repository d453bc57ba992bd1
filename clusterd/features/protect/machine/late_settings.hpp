// Finds the files in /etc that a server reads only when a client comes, such as a list of passwords. It blocks.
#pragma once

#include "clusterd/features/protect/machine/facts.hpp"

namespace clusterd::applications {

// The files without a package that its configuration has `mentioned`, and the private ones that its `programs` name or that are
// given to the groups of its `users`.
Names late_settings(Names const& mentioned, Names const& programs, std::set<std::uint32_t> const& users);

}  // namespace clusterd::applications
