#include "clusterd/core/model/cause.hpp"
#include "clusterd/core/model/names.hpp"
#include "clusterd/features/data/command/commands.hpp"
#include "clusterd/features/update/command/following.hpp"
#include "clusterd/programs/clusterctl/client/ask_duty.hpp"
#include "clusterd/programs/clusterctl/client/give.hpp"
#include "clusterd/programs/clusterctl/commands/storage_loss.hpp"
#include "clusterd/programs/clusterctl/text/terminal.hpp"
#include "clusterd/wire/copy_messages.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace clusterd::tool {
namespace {

class CopiedDirectories {
public:
    CopiedDirectories(Options const& options, std::string const& resource)
        : options_(options), daemon_(options.socket), pair_(daemon_) {
        Found const found = find_by_name(pair_.spec, resource);
        if (found.resource == nullptr || !found.resource->traits.copied)
            throw Stop{exit_refused,
                       fmt::format("refused: {} is on a shared disk or a mirror, and this command is for copies", resource)};
        group_ = *std::ranges::find(pair_.status.groups, found.group->name, &GroupStatus::name);
        if (!group_.owner) throw Stop{exit_refused, "refused: the group has no owner; see 'clusterctl status'"};
        for (ResourceSpec const& each : found.group->resources)
            if (each.traits.copied) names_.push_back(each.name);
    }

    int verify() {
        order("verify", *group_.owner);
        return say(fmt::format("The copies of {} are equal.", fmt::join(names_, ", ")));
    }

    int use(std::string const& resource, NodeIndex node) {
        auto const asks = [this](Finding const& each) { return each.cause == Cause::copy_unknown && each.group == group_.name; };
        if (std::ranges::none_of(pair_.status.typed_warnings, asks))
            throw Stop{exit_refused, fmt::format("refused: there is nothing to choose, because the owner's copy of {} has not gone "
                                                 "backwards. To restore files, put them into the directory on {}",
                                                 resource, name(*group_.owner))};
        if (NodeState const state = pair_.status.nodes[at(node)].state; state == NodeState::down || state == NodeState::unknown)
            throw Stop{exit_refused, fmt::format("refused: {} is not running. Start it first", name(node))};
        std::string warning = fmt::format(
            "Group {} will run on {}, with that node's copy of {}. {} will get those files, and keep "
            "its own that differ in a folder that status names.",
            group_.name, name(node), fmt::join(names_, ", "), name(other(node)));
        if (auto const old = pair_.status.old_copies.find(resource);
            old != pair_.status.old_copies.end() && old->second.node == node)
            warning +=
                fmt::format(" The copy on {} has been outdated since {}. It lacks later writes, and perhaps some earlier ones.",
                            name(node), local_time(old->second.since_wall_ms, wall_now_ms()));
        require_typed_name(wrapped(warning, stdout_paint().width, 0) + "\nTo continue", resource);
        if (node == group_.owner)
            order("choose", node);
        else
            hand_over(node);
        if (!group_.wanted_online)
            return say(fmt::format("Group {0} will use the copy on {1}, but is offline. Start it with 'clusterctl online {0}'.",
                                   group_.name, name(node)));
        give_silently({.verb = Verb::online, .target = group_.name});
        return say(fmt::format("Group {} uses the copy on {}.", group_.name, name(node)));
    }

private:
    std::string const& name(NodeIndex node) const { return pair_.status.nodes[at(node)].name; }

    void order(std::string const& verb, NodeIndex node) {
        auto const answer = copying::parse_copy_json<copying::LeaseAnswer>(
            ask_duty(daemon_, "copies/" + verb, copy_json(copying::GroupRequest{group_.name}), name(node)));
        if (!answer || !answer->error.empty())
            throw Stop{exit_failed, "failed: " + printable(answer ? answer->error : answer.error())};
    }

    void give_silently(Command const& command) const {
        Options step = options_;
        step.no_wait = false;
        step.silent = true;
        give_or_stop(step, command);
    }

    // The owner's copy stays unusable throughout, so an interrupted command can be repeated.
    void hand_over(NodeIndex node) {
        order("choose", node);
        give_silently({.verb = Verb::offline, .target = group_.name});
        PairSnapshot const stopped(daemon_);
        for (auto const& [marked, old] : stopped.status.old_copies)
            if (old.node == node && std::ranges::count(names_, marked) > 0)
                give_silently({.verb = Verb::outdate, .target = marked, .to = old.mark, .on = false});
        give_silently({.verb = Verb::move, .target = group_.name, .to = name(node)});
    }

    int say(std::string const& text) const {
        fmt::print("{}\n", options_.json ? copy_json(copying::OrderOutcome{.message = text}) : text);
        return exit_done;
    }

    Options const& options_;
    Daemon daemon_;
    PairSnapshot pair_;
    GroupStatus group_;
    std::vector<std::string> names_;
};

}  // namespace

int verify_directory_copies(Options const& options, std::string const& resource) {
    return CopiedDirectories(options, resource).verify();
}

int use_directory_copy(Options const& options, std::string const& resource, NodeIndex node) {
    return CopiedDirectories(options, resource).use(resource, node);
}

}  // namespace clusterd::tool
