#include "clusterd/programs/console/cluster/offered.hpp"

#include "clusterd/programs/console/access/request_checks.hpp"
#include "config/text/values.hpp"

#include <algorithm>

namespace clusterd::console {
namespace {

constexpr std::string_view accepting_effect = "The present warnings about ports, HTTP statuses, certificates and routes end.";

// The first match applies.
constexpr OfferedCommand command_table[] = {
    {"check-standby", Role::look, Preview::itself, "Check both nodes"},
    {"compare", Role::look, Preview::itself, "Compare the machines"},
    {"clients", Role::look, Preview::itself, "Check the clients' access"},
    {"show timing", Role::look, Preview::itself, "Show the timing"},
    {"fence history", Role::look, Preview::itself, "Show the fencing attempts"},
    {"alert test", Role::operate, Preview::none, "Send a test alert", "Both nodes send a test alert to every receiver."},
    {"clients accept", Role::operate, Preview::none, "Accept as intended", accepting_effect},
    {"clients accept *", Role::operate, Preview::none, "Accept as intended", accepting_effect},
    {"restart --rolling *", Role::operate, Preview::none, "Restart $1 node by node",
     "The two servers restart one after the other, and the group moves between the nodes."},
    {"check-standby --trial", Role::apply, Preview::none, "Run a trial start",
     "Each standby starts its services in a sandbox, where no client can reach them."},
    {"apply *", Role::apply, Preview::plan, "Apply the file", "The change is rolled back unless you keep it within 5 minutes.",
     "--confirm=5min"},
    {"copy use * --node *", Role::apply, Preview::prompt, "Use the copy on $2"},
    {"copy discard * --node *", Role::apply, Preview::prompt, "Discard the copy on $2"},
    {"copy rebuild * --node *", Role::apply, Preview::prompt, "Rebuild the copy on $2"},
    {"copy accept-loss * --node *", Role::apply, Preview::prompt, "Accept the loss and promote $2"},
    {"copy accept-loss *", Role::apply, Preview::prompt, "Accept the loss"},
    {"copy verify *", Role::apply, Preview::none, "Compare the copies",
     "Both servers keep running. A replica that differs is preserved, and stops replicating."},
    {"mirror accept-loss *", Role::apply, Preview::prompt, "Accept the loss"},
    {"mirror restore", Role::apply, Preview::dry_run, "Restore the mirrors"},
    {"fence confirm *", Role::apply, Preview::prompt, "Confirm that $1 is off"},
    {"fence on *", Role::apply, Preview::none, "Power on $1", "The node's fence devices switch it on."},
    {"fence *", Role::apply, Preview::none, "Fence $1", "The fence devices cut the node's power, or its access to the disks."},
    {"quorum force", Role::apply, Preview::prompt, "Force quorum"},
    {"quorum show *", Role::apply, Preview::itself, "Inspect the third vote"},
    {"quorum replace", Role::apply, Preview::none, "Replace the third vote",
     "The empty disk or witness at the configured place becomes the third vote. No resource stops."},
};

constexpr std::pair<std::string_view, Role> request_table[] = {
    {"console/units/", Role::look},      {"console/log/", Role::operate},     {"files/list/", Role::look},
    {"files/log/", Role::look},          {"files/diff/", Role::apply},        {"files/push/", Role::apply},
    {"files/revert/", Role::apply},      {"operations/list/", Role::look},    {"operations/plan/", Role::look},
    {"operations/update/", Role::apply}, {"operations/resume/", Role::apply}, {"operations/abort/", Role::apply},
};

}  // namespace

std::span<OfferedCommand const> offered_commands() {
    return command_table;
}

OfferedCommand const* offered_command(std::string_view line) {
    if (line.size() > 256) return nullptr;
    auto const words = split_blanks(line);
    auto const fits = [](std::string const& pattern, std::string const& word) {
        return pattern == "*" ? is_plain_word(word) && !word.starts_with('-') : pattern == word;
    };
    for (OfferedCommand const& command : command_table)
        if (std::ranges::equal(split_blanks(command.pattern), words, fits)) return &command;
    return nullptr;
}

std::optional<Role> role_for_request(std::string_view path) {
    for (auto const& [start, role] : request_table)
        if (path.starts_with(start) && host_name_of(path.substr(start.size())).size() == path.size() - start.size()) return role;
    return std::nullopt;
}

}  // namespace clusterd::console
