// The commands of clusterctl and the requests to duties that the console offers. Everything else is refused, also for root.
#pragma once

#include "clusterd/programs/console/access/identity.hpp"

#include <optional>
#include <span>
#include <string_view>

namespace clusterd::console {

// How a command shows its effect without changing anything.
enum class Preview : std::uint8_t {
    none,
    itself,   // The command only reads.
    prompt,   // The command prints a warning, and does nothing unless a name is typed.
    dry_run,  // The command has --dry-run.
    plan,     // The command can follow `plan`.
};

struct OfferedCommand {
    std::string_view pattern;  // The arguments. A star stands for one word that is not an option.
    Role role;
    Preview preview;
    std::string_view label;  // For the button. $1 and $2 stand for the stars' words.
    std::string_view effect = {};
    std::string_view option = {};  // It is added when the command really runs.
};

std::span<OfferedCommand const> offered_commands();
// `line` has the arguments, separated by spaces, in at most 256 bytes. The result is null if the command is not offered.
OfferedCommand const* offered_command(std::string_view line);

// `path` is DUTY/VERB/NODE. There is no value if the request is not offered.
std::optional<Role> role_for_request(std::string_view path);

}  // namespace clusterd::console
