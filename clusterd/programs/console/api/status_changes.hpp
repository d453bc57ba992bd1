// Compares each status with the previous one, so that a page with 1,000 groups receives only the groups that changed.
#pragma once

#include "clusterd/programs/console/access/sessions.hpp"

#include <string>
#include <vector>

namespace clusterd::console {

class StatusChanges {
public:
    struct Change {
        bool complete = false;  // The list of groups is different, so the whole status must be sent.
        std::string patch;      // Otherwise, the status with only the changed groups. It is empty if there is nothing to send.
    };

    // Measurements such as the permit's remaining time differ in every status. Alone, they cause one patch a second.
    Change compare(std::string const& status, Clock::time_point now);

private:
    std::vector<std::string> names_;
    std::vector<std::string> groups_;
    std::string fingerprint_;
    Clock::time_point sent_;
};

}  // namespace clusterd::console
