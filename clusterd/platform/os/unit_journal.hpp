// Finds out from the journal why a systemd unit failed, so that status can show the program's own error message.
#pragma once

#include <chrono>
#include <string>

namespace clusterd::os {

// What the unit's processes logged since then: the last three messages on one line, of at most 600 bytes. It is empty if they
// logged nothing, or if the journal cannot be read.
std::string last_messages_of_unit(std::string const& unit, std::chrono::system_clock::time_point since);

// Whether systemd's last record of the unit's end, within the last minute, is that of a failure.
bool last_run_has_failed(std::string const& unit);

}  // namespace clusterd::os
