#include "clusterd/features/update/command/move_precautions.hpp"

#include "clusterd/diagnosis/status.hpp"
#include "clusterd/features/update/command/data_users.hpp"
#include "clusterd/features/update/model/evidence.hpp"
#include "clusterd/programs/clusterctl/client/fresh_readiness.hpp"
#include "clusterd/programs/clusterctl/text/group_checks_text.hpp"
#include "clusterd/programs/clusterctl/text/questions.hpp"
#include "clusterd/programs/clusterctl/text/terminal.hpp"
#include "clusterd/wire/readiness.hpp"
#include "config/parse.hpp"

#include <fmt/format.h>

#include <unistd.h>
#include <algorithm>
#include <filesystem>

namespace clusterd::tool {
namespace {

// A move can be urgent, so it does not wait long for a node whose inspection hangs.
constexpr auto inspection_timeout = std::chrono::seconds(2);

// Falls back to the previous result if no new one arrives in time. A failed inspection must not prevent the move.
Readinesses new_inspection(Daemon& daemon, bool of_this_node) {
    auto const has_arrived = [of_this_node](ReadinessPoll const& poll) {
        return of_this_node ? poll.own_is_new : poll.peer_is_new;
    };
    try {
        return poll_readiness(daemon, inspection_timeout, has_arrived).latest;
    } catch (Stop const& stop) {
        if (stop.code == exit_interrupted) throw;
        return {};
    }
}

bool has_shown_doubts = false;
bool knows_of_failure = false;

void add_working_directory_warning(std::vector<std::string>& warnings, Spec const& spec, std::string const& group) {
    std::error_code error;
    std::string const directory = std::filesystem::current_path(error).string() + "/";
    if (error) return;
    for (GroupSpec const& each : spec.groups) {
        if (each.name != group) continue;
        for (ResourceSpec const& resource : each.resources) {
            auto const mount = resource.attributes.find("mount");
            if (mount == resource.attributes.end() || !directory.starts_with(mount->second + "/")) continue;
            warnings.push_back(
                fmt::format("Your working directory is on {}, which will be unmounted. Your shell will be killed "
                            "unless you change to another directory first.",
                            mount->second));
        }
    }
}

bool print_move_warnings(Options const& options, std::vector<std::string> const& groups, std::string const& destination) {
    Daemon daemon(options.socket);
    auto const status = parse_status(daemon.get("/v1/status"));
    auto const active = parse_config(daemon.get("/v1/config"), "the active configuration", Standing::counts);
    if (!status || !active.spec) return false;
    std::vector<std::string> warnings;
    std::optional<Readinesses> inspection;  // All the groups have the same standby.
    for (GroupStatus const& group : status->groups) {
        if (!group.owner || !group.wanted_online || std::find(groups.begin(), groups.end(), group.name) == groups.end()) continue;
        NodeIndex const standby = other(*group.owner);
        NodeStatus const& node = status->nodes[at(standby)];
        if (node.state != NodeState::up || (!destination.empty() && destination != node.name)) continue;
        if (!inspection) inspection = new_inspection(daemon, standby == status->self);
        ops::View const view{{}, *status, *active.spec, [&inspection] { return *inspection; }, {}};
        ops::Evidence const evidence = ops::weigh_evidence(view, {ops::arrival_of(view, {group.name}, node.name)});
        // The daemon checks the failures again, and then refuses the command.
        for (Finding const& doubt : evidence.doubts) warnings.push_back(doubt.message);
        knows_of_failure = !evidence.failures.empty();
        has_shown_doubts = !knows_of_failure;
        for (std::string& text : failing_check_texts(*status, group, standby)) warnings.push_back(std::move(text));
        if (standby != status->self && !options.socket.starts_with("https://"))
            add_working_directory_warning(warnings, *active.spec, group.name);
        if (std::string text = standby == status->self ? "" : warning_about_data_users(options, *active.spec, group.name);
            !text.empty())
            warnings.push_back(std::move(text));
    }
    for (std::string const& warning : warnings) fmt::print(stderr, "warning: {}\n", printable(warning));
    return !warnings.empty();
}

}  // namespace

void print_doubt(std::string const& warning) {
    if (!has_shown_doubts) fmt::print(stderr, "{}\n", printable(warning));
}

bool warn_about_move(Options const& options, std::vector<std::string> const& groups) {
    return print_move_warnings(options, groups, "");
}

// A yes forces the move, so it is not offered while the daemon has another reason to refuse.
bool confirm_move_of_held_group(Options const& options, std::string const& name) {
    if (options.json || !user_can_answer() || knows_of_failure) return false;
    auto const status = parse_status(Daemon(options.socket).get("/v1/status"));
    if (!status) return false;
    for (GroupStatus const& group : status->groups)
        for (ResourceStatus const& resource : group.resources) {
            if (group.name != name || !resource.hold) continue;
            fmt::print(
                stderr,
                "warning: {} was stopped with systemctl, so somebody may be working on its data. It stays stopped after a move.\n",
                printable(resource.name));
            if (!user_agrees("Move " + name + " anyway?")) throw Stop{exit_failed, "the group was not moved"};
            return true;
        }
    return false;
}

void confirm_risky_move(Options const& options, std::string const& group, std::string const& node) {
    if (!options.json && !user_can_answer()) print_data_users(options, group, node);
    if (options.json || !user_can_answer() || !print_move_warnings(options, {group}, node)) return;
    if (!user_agrees("Move " + group + " anyway?")) throw Stop{exit_failed, "the group was not moved"};
}

}  // namespace clusterd::tool
