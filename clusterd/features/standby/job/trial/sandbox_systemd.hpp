// The sandbox's own systemd. It reads the machine's units, but boots nothing except the journal. Call these only in the sandbox.
#pragma once

#include "clusterd/platform/os/systemd_manager.hpp"

#include <memory>
#include <string>

namespace clusterd::trial {

void prepare_systemd();
// Replaces the sandbox's first process.
void become_systemd();
std::unique_ptr<SystemdManager> await_systemd();
// What programs have logged since the previous call.
std::string new_journal_output();
// systemd's own complaints about the unit.
std::string warnings_about_unit(std::string const& unit);

}  // namespace clusterd::trial
