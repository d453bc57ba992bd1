// Collects the files that a home loses while it shrinks, which may take several moments. If most of them go, they become the
// folder `previous`. It has only files that were unchanged since the deletions began, so they are all from one moment.
#pragma once

#include "clusterd/features/data/machine/copies/receiving/incoming_moment.hpp"

namespace clusterd::copying {

class DeletedFiles {
public:
    DeletedFiles(Homes const& homes, std::string home, Proceed proceed);

    // Call one of these just before each commit. The second returns `previous`, unless that has more data from the last hour.
    void collect(IncomingMoment const& moment);
    std::optional<std::string> keep_as_previous(IncomingMoment const& moment);

    static void drop(Homes const& homes, std::string const& home);

private:
    Homes const& homes_;
    std::string home_;
    Proceed proceed_;
    std::set<std::string> changed_;  // Since the deletions began.
};

}  // namespace clusterd::copying
