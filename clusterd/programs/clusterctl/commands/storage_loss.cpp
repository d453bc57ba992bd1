#include "clusterd/programs/clusterctl/commands/storage_loss.hpp"

#include "clusterd/core/model/mirrors.hpp"
#include "clusterd/core/model/names.hpp"
#include "clusterd/features/update/command/following.hpp"
#include "clusterd/programs/clusterctl/client/give.hpp"
#include "clusterd/programs/clusterctl/commands/survivor_plan.hpp"
#include "clusterd/programs/clusterctl/text/terminal.hpp"
#include "clusterd/wire/api.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <iostream>
#include <thread>

namespace clusterd::tool {
namespace {

// The copied directories of a group hold one moment, so they are accepted together.
std::vector<std::string> marks_meant_by(PairSnapshot const& pair, std::string const& name) {
    Found const found = find_by_name(pair.spec, name);
    bool const is_copied = found.resource != nullptr && found.resource->traits.copied;
    if (!is_copied && pair.status.old_copies.contains(name)) return {name};
    if (found.resource == nullptr) return {};
    std::set<std::string> const below = with_dependencies(*found.group, name);
    std::vector<std::string> marks;
    for (ResourceSpec const& resource : found.group->resources) {
        bool const is_meant = is_copied ? resource.traits.copied : resource.traits.mirrored && below.contains(resource.name);
        if (is_meant && pair.status.old_copies.contains(*mark_name(resource))) marks.push_back(*mark_name(resource));
    }
    return marks;
}

bool lacks_other_data(PairSnapshot const& pair, GroupSpec const& group, NodeIndex node) {
    for (auto const& [name, old] : pair.status.old_copies)
        if (old.node == node && marked_resource(group, name) != nullptr) return true;
    ResourceSpec const* const replicated = replicated_resource(group);
    if (replicated == nullptr || !pair.status.replicated.contains(replicated->name)) return false;
    auto const& copies = pair.status.replicated.at(replicated->name).copies;
    return !copies[at(node)].current && copies[at(other(node))].current;
}

// A copy may lag by almost max-loss before it is marked as outdated.
std::string loss_before_marks(GroupSpec const& group, std::vector<std::string> const& marks) {
    Duration lag{0};
    for (std::string const& mark : marks) lag = std::max(lag, marked_resource(group, mark)->replication.max_loss);
    return fmt::format("The copy may have lagged before then, so up to {:g} s of earlier writes can be lost too.\n",
                       static_cast<double>(to_ms(lag)) / 1000);
}

std::string loss_question(PairSnapshot const& pair, std::vector<std::string> const& marks) {
    OldCopy const& old = pair.status.old_copies.at(marks.front());
    std::string const& node = pair.status.nodes[at(old.node)].name;
    NodeStatus const& newer = pair.status.nodes[at(other(old.node))];
    GroupSpec const* const group = group_of_mark(pair.spec, marks.front());
    bool const is_copied = group != nullptr && marked_resource(*group, marks.front())->traits.copied;
    bool const newer_runs = newer.state != NodeState::down && newer.state != NodeState::unknown;
    if (newer_runs && group != nullptr && !lacks_other_data(pair, *group, other(old.node)))
        throw Stop{exit_refused,
                   fmt::format("{0} is running and has the data that is missing on {1}, so no data needs to be lost. {2}. "
                               "If the data on {0} is destroyed, stop clusterd there first",
                               newer.name, node,
                               is_copied ? "'clusterctl status' shows what keeps the copy from catching up"
                                         : "DRBD updates the outdated replica when the nodes reconnect")};
    char const* const noun = is_copied ? "copy" : "replica";
    std::string text = fmt::format(
        "The {0} of {1} on {2} has been outdated since {3}.\nEverything that {4} has written since then is "
        "permanently lost if {2} uses this {0}. The two {5} cannot be merged later.\n",
        noun, fmt::join(marks, ", "), node, local_time(old.since_wall_ms, wall_now_ms()), newer.name,
        is_copied ? "copies" : "replicas");
    if (is_copied) text += loss_before_marks(*group, marks);
    return newer_runs ? text : text + fmt::format("If you can start {} again, start that node instead. ", newer.name);
}

}  // namespace

void require_typed_name(std::string const& prompt, std::string const& name) {
    fmt::print(stderr, "{}, type {}: ", prompt, name);
    std::string typed;
    std::getline(std::cin, typed);
    if (typed == name) return;
    fmt::print(stderr, "\n");
    throw Stop{exit_refused, fmt::format("refused: you did not type '{}'; nothing was done", name)};
}

void require_consent_to_loss(Options const& options, Status const& status, std::string const& loss, std::string const& request,
                             std::string const& name) {
    if (!status.facts.vote_returned || status.permit != PermitSource::none) return require_typed_name(loss + request, name);
    std::string const& peer = status.nodes[at(other(status.self))].name;
    auto const require_silence = [&peer](Status const& seen) {
        if (std::string const sign = peers_sign_of_life(seen); !sign.empty())
            throw Stop{exit_refused,
                       fmt::format("refused: {} is running: {}. 'clusterctl status' shows the next step", peer, sign)};
    };
    require_silence(status);
    std::string const warning = wrapped(power_off_warning(status), stdout_paint().width, 0);
    require_typed_name(fmt::format("{}{}{}\nTo confirm that {} is powered off, and to accept the data loss", loss,
                                   loss.ends_with('\n') ? "" : "\n", warning, peer),
                       name);
    Daemon daemon(options.socket);
    require_silence(PairSnapshot(daemon).status);
    daemon.post("/v1/quorum/force", force_json(status.nodes[at(status.self)].name));
    auto const deadline = std::chrono::steady_clock::now() + options.timeout;
    for (Status seen = status; seen.permit == PermitSource::none || seen.decision.term != seen.term;
         seen = PairSnapshot(daemon).status) {
        if (std::chrono::steady_clock::now() >= deadline)
            throw Stop{exit_timed_out, "this node has no quorum yet. 'clusterctl status' shows the next step"};
        std::this_thread::sleep_for(std::chrono::milliseconds(100));
    }
}

int accept_storage_loss(Options const& options, std::string const& name, std::string const& node) {
    Daemon daemon(options.socket);
    PairSnapshot const pair(daemon);
    std::vector<std::string> marks = marks_meant_by(pair, name);
    if (marks.empty())
        throw Stop{exit_refused, fmt::format("no replica of {} is outdated, so there is no data loss to accept", name)};
    auto const node_of = [&pair](std::string const& mark) { return pair.status.old_copies.at(mark).node; };
    NodeIndex const outdated = node_of(pair.status.old_copies.contains(name) ? name : marks.front());
    std::erase_if(marks, [&](std::string const& mark) { return node_of(mark) != outdated; });
    if (std::string const& actual = pair.status.nodes[at(outdated)].name; !node.empty() && node != actual)
        throw Stop{exit_refused, fmt::format("refused: the outdated copy of {} is on {}, not on {}", name, actual, node)};
    require_consent_to_loss(options, pair.status, loss_question(pair, marks), "To accept the data loss", name);
    for (std::string const& mark : marks) {
        Command withdrawal{.verb = Verb::outdate, .target = mark, .to = pair.status.old_copies.at(mark).mark};
        withdrawal.on = false;
        if (int const code = give(options, withdrawal); code != exit_done) return code;
    }
    return exit_done;
}

}  // namespace clusterd::tool
