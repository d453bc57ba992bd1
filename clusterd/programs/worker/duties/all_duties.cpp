// The list of duties. Each is made by a function in its own folder.
#include "clusterd/programs/worker/duties/duty.hpp"

namespace clusterd {

std::vector<DutyEntry> all_duties() {
    std::vector<DutyEntry> all;
    return all;
}

}  // namespace clusterd
