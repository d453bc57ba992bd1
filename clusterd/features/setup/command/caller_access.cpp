#include "clusterd/features/setup/command/caller_access.hpp"

#include "clusterd/core/model/names.hpp"
#include "clusterd/core/model/text.hpp"
#include "clusterd/features/setup/command/remote/sudo_caller.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace clusterd::tool::setup {
namespace {

using Operators = std::array<std::string, 2>;

constexpr char const* operators_group = "clusterd-admin";

std::string user_without_access(Machine& node) {
    std::string user(trim(node.perform(RunProgram{{"printenv", "SUDO_USER"}}).output, " \n"));
    if (user.empty() || user == "root") return {};
    std::string const groups(trim(node.perform(RunProgram{{"id", "-Gn", "--", user}}).output, " \n"));
    return std::ranges::count(split_blanks(groups), operators_group) == 0 ? user : "";
}

std::string operators_in_words(Session const& session, Operators const& operators) {
    if (!operators[0].empty() && operators[0] == operators[1]) return operators[0] + " on both nodes";
    Texts each;
    for (std::size_t node = 0; node < 2; ++node)
        if (!operators[node].empty()) each.push_back(operators[node] + " on " + session.nodes[node]->name);
    return each.empty() ? "" : listed(each);
}

}  // namespace

void offer_access(Session& session) {
    if (!session.dialog.asks() || session.answers.dry_run || sudo_caller().empty()) return;
    Operators const operators{user_without_access(*session.nodes[0]), user_without_access(*session.nodes[1])};
    std::string const users = operators_in_words(session, operators);
    if (users.empty()) return;
    session.dialog.say(fmt::format(
        "Members of the group {} can see, move and stop the cluster's services without sudo. Only root changes the configuration.",
        operators_group));
    if (session.dialog.ask_yes_or_no("Add " + users + " to that group?", "no")) session.operators = operators;
}

std::string describe_access(Session const& session) {
    std::string const users = operators_in_words(session, session.operators);
    return users.empty() ? "" : fmt::format("Add {} to the group {}.", users, operators_group);
}

void grant_access(Session& session) {
    for (std::size_t node = 0; node < 2; ++node) {
        std::string& user = session.operators[node];
        if (user.empty()) continue;
        Machine& machine = *session.nodes[node];
        std::string const failure = machine.perform(RunProgram{{"gpasswd", "--add=" + user, operators_group}}).failure;
        if (failure.empty()) continue;
        session.order.warnings.push_back(
            fmt::format("{} could not be added to the group {} on {}: {}.", user, operators_group, machine.name, failure));
        user.clear();
    }
}

}  // namespace clusterd::tool::setup
