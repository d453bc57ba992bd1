// What the commands write so that an application behaves as on one machine (docs/operate/everyday.md). Pure.
#pragma once

#include "clusterd/core/model/spec.hpp"
#include "config/safeguards.hpp"

#include <string>
#include <vector>

namespace clusterd::editing {

inline constexpr char page_check_interval[] = "15s";  // Each request of a page may run the whole application.

// with_habits() adds its patience where the defaults do not.
std::string port_check_line(std::string const& address, int port);
// False for a timer, a socket, and the unit of a group's cron jobs.
bool runs_a_server(std::string const& unit);

struct HabitsEdit {
    std::string xml = {};
    std::vector<std::string> gains = {};  // A sentence for each kind of change.
};
// Gives the group's elements the attributes that `protect` writes today. A value that is set stays, also one that the defaults set.
HabitsEdit with_habits(std::string const& xml, GroupSpec const& group);

}  // namespace clusterd::editing
