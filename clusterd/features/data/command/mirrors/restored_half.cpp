// accept_restored_half() of mirror_commands.hpp.
#include "clusterd/features/data/command/mirrors/mirror_commands.hpp"
#include "clusterd/features/data/model/messages/mirror_step.hpp"
#include "clusterd/features/update/command/following.hpp"
#include "clusterd/programs/clusterctl/client/ask_duty.hpp"
#include "clusterd/programs/clusterctl/client/give.hpp"

#include <fmt/format.h>

#include <iostream>

namespace clusterd::tool {
namespace {

// DRBD would merge the restored half with any that the peer has attached.
void require_no_half_on(Daemon& daemon, NodeStatus const& peer, std::string const& mirror) {
    if (peer.state == NodeState::down) return;
    auto const half =
        parse_mirror_reply(ask_duty(daemon, "mirror/step", mirror_json(MirrorRequest{MirrorStep::look, {mirror}}), peer.name));
    if (!half || half->has_disk())
        throw Stop{exit_refused,
                   fmt::format("{0} has its copy of {1}, so no data needs to be lost. To get files from the backup, mount it "
                               "read-only and copy them. To use the whole backup, take the group offline, run 'drbdadm down {1}' "
                               "on {0}, and repeat this command",
                               peer.name, mirror)};
}

}  // namespace

bool accept_restored_half(Options const& options, std::string const& mirror) {
    Daemon daemon(options.socket);
    PairSnapshot const pair(daemon);
    auto const refused = try_duty(daemon, "mirror/refusal", mirror_json(MirrorRequest{MirrorStep::look, {mirror}}));
    auto const half = parse_mirror_reply(refused.body);
    if (!half || !half->went_backwards) return false;
    NodeStatus const& peer = pair.status.nodes[at(other(pair.status.self))];
    require_no_half_on(daemon, peer, mirror);
    fmt::print(stderr,
               "{0}.\nIf you use it, the group loses every write that it lacks. The copy on {1} is kept until you erase it.\n"
               "If clusterd is not running on {1}, that machine must be off. To accept the data loss, type {2}: ",
               half->error, peer.name, mirror);
    if (std::string typed; !std::getline(std::cin, typed) || typed != mirror)
        throw Stop{exit_refused, fmt::format("refused: you did not type '{}'; nothing was done", mirror)};
    require_no_half_on(daemon, PairSnapshot(daemon).status.nodes[at(other(pair.status.self))], mirror);
    auto const started =
        parse_mirror_reply(ask_duty(daemon, "mirror/accept", mirror_json(MirrorRequest{MirrorStep::start, {mirror}})));
    if (!started || !started->error.empty()) throw Stop{exit_failed, started ? started->error : started.error()};
    if (auto const old = pair.status.old_copies.find(mirror);
        old != pair.status.old_copies.end() && old->second.node == pair.status.self)
        if (int const code = give(options, {.verb = Verb::outdate, .target = mirror, .to = old->second.mark, .on = false});
            code != exit_done)
            throw Stop{code, "the copy is still marked as outdated. Repeat the command"};
    fmt::print(stderr, "This node's copy is in use. To mirror it again, run 'clusterctl mirror restore {} --erase {}'.\n", mirror,
               peer.name);
    return true;
}

}  // namespace clusterd::tool
