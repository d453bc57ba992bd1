// Keeps what a resynchronisation replaces: the files that differ, and those that are needed to open them.
#pragma once

#include "clusterd/features/data/machine/copies/receiving/incoming_moment.hpp"

namespace clusterd::copying {

// Call it just before the commit. It returns the folder `kept-TIME` that the commit creates, unless no file is replaced.
std::optional<std::string> keep_replaced_files(Homes const& homes, std::string const& home, IncomingMoment const& moment,
                                               Proceed const& proceed);

}  // namespace clusterd::copying
