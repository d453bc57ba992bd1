#include "clusterd/programs/console/cluster/offered.hpp"

#include "clusterd/core/model/text.hpp"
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
    {"compare --acknowledge *", Role::apply, Preview::none, "Accept this finding",
     "The warning ends, but its cause remains. The configuration records your choice, and 'clusterctl compare --forget' withdraws "
     "it."},
    {"apply *", Role::apply, Preview::plan, "Apply the file", "The change is rolled back unless you keep it within 5 minutes.",
     "--confirm=5min"},
    {"copy use * --node *", Role::apply, Preview::prompt, "Use the copy on $2"},
    {"copy discard --all --node *", Role::apply, Preview::prompt, "Discard the copies on $1"},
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
    {"console/services/", Role::look},   {"console/served/", Role::look},
};

// Each procedure with its options. None has --yes, because the user is to read the plan.
constexpr std::pair<std::string_view, std::string_view> procedure_table[] = {
    {"protect", "--address --group --storage --replicate --with --without --no-test"},
    {"add share", "--protocol --address --group --storage --name --writers --clients --read-only"},
    {"add data", "--group --storage"},
    {"remove", "--hand-back"},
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

Result<std::vector<std::string>> procedure_arguments(std::string_view procedure, std::string_view lines) {
    auto const* const offered = std::ranges::find(procedure_table, procedure, [](auto const& row) { return row.first; });
    if (offered == std::end(procedure_table)) return Error{"the console does not offer this procedure"};
    auto const is_control = [](unsigned char byte) { return (byte < 0x20 && byte != '\n') || byte == 0x7f; };
    if (lines.size() > (8U << 10U) || std::ranges::any_of(lines, is_control))
        return Error{"the procedure's arguments are too long, or have a control character"};
    std::string const subject(pop_line(lines));
    if (subject.empty()) return Error{"the procedure needs a subject"};
    auto const options = split_blanks(offered->second);
    auto arguments = split_blanks(procedure);
    for (std::string_view const line : split_lines(lines)) {
        // An option without its value would take the next argument.
        bool const is_flag = line == "--no-test" || line == "--read-only" || line == "--hand-back";
        std::size_t const equals = line.find('=');
        if (std::ranges::count(options, line.substr(0, equals)) == 0 || (!is_flag && equals >= line.size() - 1))
            return Error{"the console does not offer the option '" + printable_ascii(line.substr(0, 40)) + "'"};
        arguments.emplace_back(line);
    }
    // An option that can be repeated takes the "--" as the end of its values.
    if (arguments.back().starts_with("--with")) arguments.emplace_back("--");
    arguments.insert(arguments.end(), {"--", subject});
    return arguments;
}

std::optional<Role> role_for_call(Call const& call) {
    using Kind = Call::Kind;
    switch (call.kind) {
        case Kind::restart:
        case Kind::drill:
            return Role::operate;
        case Kind::apply:
        case Kind::confirm:
        case Kind::preflight:
        case Kind::procedure:
        case Kind::secret:
            return Role::apply;
        case Kind::command:
        case Kind::preview:
            if (OfferedCommand const* const command = offered_command(call.target)) return command->role;
            return std::nullopt;
        case Kind::duty:
            return role_for_request(call.target);
        default:
            return Role::look;
    }
}

}  // namespace clusterd::console
