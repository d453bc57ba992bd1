// Performs the records of a committed moment. The result is the same if an earlier attempt was interrupted at any step.
#pragma once

#include "clusterd/features/data/machine/copies/receiving/incoming_moment.hpp"

namespace clusterd::copying {

// `directory` has the moment's files under their numbers. It returns the paths whose owner or attributes could not be set.
std::set<std::string> apply_journal(Homes const& homes, int directory, int journal, std::string const& shown,
                                    BeforeStep const& before_step);

UniqueFd open_numbered_file(int directory, std::uint64_t number, std::string const& shown);
// Performs a `write`, `zero` or `resize`.
void change_content(int fd, Record const& record, std::string const& shown);

}  // namespace clusterd::copying
