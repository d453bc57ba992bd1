#include "resources/storage/drbd_commands.hpp"

#include "clusterd/platform/machine/drbd_module.hpp"
#include "resources/storage/last_good_settings.hpp"

#include <unistd.h>

namespace clusterd {

std::vector<std::string> drbdadm_command(std::string const& mirror, std::vector<std::string> const& words) {
    std::vector<std::string> argv{"drbdadm"};
    if (std::string const copy = last_good_settings_path(mirror); ::access(copy.c_str(), R_OK) == 0)
        argv.insert(argv.end(), {"-c", copy});
    argv.insert(argv.end(), words.begin(), words.end());
    argv.push_back(mirror);
    return argv;
}

// In DRBD 8.4, each volume has a role of its own.
std::vector<std::vector<std::string>> role_commands(std::string const& mirror, MirrorState const& state, std::string const& role) {
    if (!machine::runs_drbd_8()) return {{"drbdsetup", role, mirror}};
    std::vector<std::vector<std::string>> commands;
    commands.reserve(state.minors.size());
    for (std::uint32_t const volume : state.minors) commands.push_back({"drbdsetup", role, std::to_string(volume)});
    return commands;
}

}  // namespace clusterd
