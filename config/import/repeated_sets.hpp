// crm and pcs change a set of properties or defaults when a later command names it again.
#pragma once

#include "config/import/statement.hpp"

namespace clusterd::importing {

// Moves the values of each such set to the end of the first one with its id, where the last value of a name counts.
void merge_repeated_sets(Statement& root);

}  // namespace clusterd::importing
