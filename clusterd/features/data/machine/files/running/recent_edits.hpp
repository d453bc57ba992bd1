// Ansible and package managers write the same change on both nodes, often on the standby first. A new difference is therefore
// reported as a conflict only after the owner has had time to follow.
#pragma once

#include "clusterd/core/model/time.hpp"
#include "clusterd/features/data/machine/files/model/copy_plan.hpp"

namespace clusterd::files {

class RecentEdits {
public:
    // After a lost connection or a move, the differences that the next comparison finds for the first time may be of any age.
    void lose_track() { is_watching_ = false; }
    // Takes the result of each comparison, and returns the paths that may still become equal without help.
    Paths in_progress(CopyPlan const& plan, Instant now);

private:
    std::map<std::string, Instant> deadlines_;
    bool is_watching_ = false;
};

}  // namespace clusterd::files
