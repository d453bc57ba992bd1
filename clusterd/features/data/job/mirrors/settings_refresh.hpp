// Keeps a mirror's last good settings (resources/storage/last_good_settings.hpp) in line with DRBD's files.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace clusterd::mirrors {

struct SettingsInUse {
    std::string fault = {};  // The file and line of the error that keeps the copy from following DRBD's files.
    std::vector<std::string> addresses = {};
};

enum class Refresh : std::uint8_t {
    if_changed,  // It does nothing while another process refreshes a copy.
    always,      // It also notices a change of an included file in another folder.
    awaited,     // As `if_changed`, but it waits for the other process.
};

// DRBD's module must be loaded, because its version decides the grammar. If the copy cannot be written, DRBD's files are used.
SettingsInUse refresh_settings(std::string const& mirror, Refresh when);

// The kernel runs its handlers through drbdadm, which reads the file that is registered for the resource or the volume. A
// hand-written resource gets the copy only during a fault.
void register_settings(std::string const& mirror, std::vector<std::uint32_t> const& minors, SettingsInUse const& settings);

}  // namespace clusterd::mirrors
