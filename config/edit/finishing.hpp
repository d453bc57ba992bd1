// Two servers that run at once cannot share state. These edits end that for a group that gets data or another resource. Pure.
#pragma once

#include <string>

namespace clusterd::editing {

constexpr char end_of_finishing_note[] = "Open connections will no longer finish on the old node after a move.";

// Removes the group's attribute 'finish-connections'.
std::string without_finishing(std::string const& xml, std::string const& group);

// Removes warm="yes" from the group's services.
std::string without_warm_starts(std::string const& xml, std::string const& group);

// Makes both edits if the group has 'finish-connections', and otherwise none.
std::string without_overlap(std::string const& xml, std::string const& group);

}  // namespace clusterd::editing
