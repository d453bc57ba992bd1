// `clusterctl copy accept-loss` and `clusterctl copy discard`: an operator's decisions about the copies of a replicated resource.
#include "clusterd/core/model/catalogue.hpp"
#include "clusterd/diagnosis/replication_status.hpp"
#include "clusterd/diagnosis/status.hpp"
#include "clusterd/programs/clusterctl/client/daemon.hpp"
#include "clusterd/programs/clusterctl/client/give.hpp"
#include "clusterd/programs/clusterctl/text/terminal.hpp"

#include <fmt/format.h>

#include <iostream>
#include <memory>

namespace clusterd::tool {
namespace {

[[noreturn]] void refuse_copy_command(Reason const& reason) {
    throw Stop{.code = exit_refused, .message = "refused: " + printable(text_of(reason)), .reason_code = reason_name(reason.code)};
}

// The leader repeats these checks. They are made here so that nobody has to confirm a command that will be refused.
std::string loss_warning(Status const& status, std::string const& resource, NodeIndex node) {
    ReplicationStatus const& replication = status.replicated.at(resource);
    auto const name = [&status](NodeIndex each) { return status.nodes[at(each)].name; };
    CopyStatus const& chosen = replication.copies[at(node)];
    CopyStatus const& rival = replication.copies[at(other(node))];
    if (chosen.current) refuse_copy_command(reasons::copy_is_current(resource, name(node)));
    if (rival.current && rival.state.role != CopyRole::unknown)
        refuse_copy_command(reasons::copy_is_current(resource, name(other(node))));
    if (chosen.state.role != CopyRole::replica) refuse_copy_command(reasons::copy_is_not_usable(resource, name(node)));
    ReplicationText const text(status, resource, [](std::int64_t wall_ms) { return local_time(wall_ms, wall_now_ms()); });
    std::string const alternative =
        rival.current ? fmt::format(" The copy on {0} is current. If you can start {0} again, do that instead.", name(other(node)))
                      : "";
    return fmt::format(
        "The copy of {} on {} will become the primary. {} The copy on {} is preserved until you discard it, but "
        "clusterd cannot merge the two copies.{}",
        resource, name(node), text.loss_on(node), name(other(node)), alternative);
}

std::string discard_warning(Status const& status, std::string const& resource, NodeIndex node) {
    ReplicationStatus const& replication = status.replicated.at(resource);
    std::string const& name = status.nodes[at(node)].name;
    std::string const& peer = status.nodes[at(other(node))].name;
    if (replication.copies[at(other(node))].kept)
        throw Stop{exit_refused, fmt::format("refused: the preserved copy of {0} is on {1}, not on {2}. To discard that copy: "
                                             "clusterctl copy discard {0} --node {1}",
                                             resource, peer, name)};
    if (!replication.copies[at(node)].kept) refuse_copy_command(reasons::copy_is_not_kept(resource, name));
    return fmt::format(
        "The copy of {0} on {1} will be overwritten with the data on {2}. Everything that exists only on {1} will "
        "be lost permanently.",
        resource, name, peer);
}

NodeIndex node_of_copy(Status const& status, std::string const& name) {
    if (name.empty()) return status.self;
    for (NodeIndex const node : {NodeIndex::a, NodeIndex::b})
        if (status.nodes[at(node)].name == name) return node;
    refuse_copy_command(reasons::no_such_node(name, status.nodes[0].name, status.nodes[1].name));
}

int give_copy_command(Options const& options, Command command) {
    auto const status = parse_status(Daemon(options.socket).get("/v1/status"));
    if (!status) throw Stop{exit_failed, status.error() + ". Check that clusterctl and clusterd have the same version"};
    std::string const& resource = command.target;
    auto const found = status->replicated.find(resource);
    if (found == status->replicated.end() || found->second.by_agent)
        refuse_copy_command(reasons::no_such_replicated_resource(resource));
    NodeIndex const node = node_of_copy(*status, command.to);
    command.to = status->nodes[at(node)].name;
    auto const warning = command.verb == Verb::accept_loss ? loss_warning : discard_warning;
    fmt::print(stderr, "{}\nTo continue, type {}: ", wrapped(warning(*status, resource, node), stdout_paint().width, 0), resource);
    std::string typed;
    std::getline(std::cin, typed);
    if (typed != resource) {
        fmt::print(stderr, "\n");
        throw Stop{exit_refused, fmt::format("refused: you did not type '{}'; nothing was done", resource)};
    }
    return give_or_stop(options, std::move(command));
}

}  // namespace

void add_copy(Syntax const& app, Options const& options, Chosen& chosen) {
    auto const family = app.add_subcommand("copy", "Choose or discard a node's copy of a replicated database");
    family.require_subcommand();
    auto const add = [&](Verb verb, char const* word, char const* help) {
        auto const command = std::make_shared<Command>();
        command->verb = verb;
        auto const syntax = family.add_subcommand(word, help);
        syntax.add_option("RESOURCE", command->target, "The name of a redis, postgres or mariadb resource").required();
        syntax.add_option("--node", command->to, "The node that has the copy (default: this node)").type_name("NODE");
        syntax.callback(
            [&options, &chosen, command] { chosen = [&options, command] { return give_copy_command(options, *command); }; });
    };
    add(Verb::accept_loss, "accept-loss",
        "Accept data loss: promote a copy that may lack acknowledged writes. The other copy is preserved. You must type a "
        "confirmation");
    add(Verb::discard, "discard",
        "Overwrite a preserved copy with the primary's data, so that the copy becomes a replica. You must type a confirmation");
}

}  // namespace clusterd::tool
