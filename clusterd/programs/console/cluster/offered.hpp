// The commands of clusterctl and the requests to duties that the console offers. Everything else is refused, also for root.
#pragma once

#include "clusterd/core/model/result.hpp"
#include "clusterd/programs/console/cluster/cluster.hpp"

#include <optional>
#include <span>
#include <string_view>
#include <vector>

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

// The arguments of clusterctl for a procedure such as "add share". The first of `lines` is the subject. Each other line is one of
// the procedure's offered options, as --NAME or --NAME=VALUE. The limit is 8 KiB.
Result<std::vector<std::string>> procedure_arguments(std::string_view procedure, std::string_view lines);

// There is no value if the call is not offered. The daemon itself judges the requests of its API.
std::optional<Role> role_for_call(Call const& call);

}  // namespace clusterd::console
