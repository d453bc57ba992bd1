// `clusterctl copy`: an operator's decisions about the copies of a replicated resource.
#include "clusterd/core/model/catalogue.hpp"
#include "clusterd/core/model/copy_work.hpp"
#include "clusterd/core/model/mirrors.hpp"
#include "clusterd/core/model/names.hpp"
#include "clusterd/diagnosis/comparison_status.hpp"
#include "clusterd/diagnosis/replication_status.hpp"
#include "clusterd/diagnosis/status.hpp"
#include "clusterd/features/data/command/commands.hpp"
#include "clusterd/features/data/command/mirrors/mirror_commands.hpp"
#include "clusterd/features/update/command/following.hpp"
#include "clusterd/programs/clusterctl/client/daemon.hpp"
#include "clusterd/programs/clusterctl/client/give.hpp"
#include "clusterd/programs/clusterctl/commands/storage_loss.hpp"
#include "clusterd/programs/clusterctl/text/terminal.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <memory>

namespace clusterd::tool {
namespace {

[[noreturn]] void refuse_copy_command(Reason const& reason) {
    throw Stop{.code = exit_refused, .message = "refused: " + printable(text_of(reason)), .reason_code = reason_name(reason.code)};
}

ReplicationText copy_text(Status const& status, std::string const& resource) {
    return {status, resource, [](std::int64_t wall_ms) { return local_time(wall_ms, wall_now_ms()); }};
}

std::string strict_mode_warning(ReplicationStatus const& replication) {
    return replication.spec.mode == ReplicationMode::strict
               ? " With replication=\"strict\", commits wait until the database has a replica again."
               : "";
}

std::string use_warning(Status const& status, std::string const& resource, NodeIndex node) {
    ReplicationStatus const& replication = status.replicated.at(resource);
    std::string const& name = status.nodes[at(node)].name;
    std::string const& peer = status.nodes[at(other(node))].name;
    if (is_incomplete(replication.copies[at(node)].state)) refuse_copy_command(reasons::copy_is_incomplete(resource, name, peer));
    CopyRole const role = replication.copies[at(node)].state.role;
    if (role == CopyRole::unknown || role == CopyRole::rebuilding) refuse_copy_command(reasons::copy_is_not_usable(resource, name));
    CopyState const& state = replication.copies[at(node)].state;
    bool const stops_service = primary_of(replication) == other(node) || (!replication.last_primary && state.foreign_server);
    if (stops_service && state.cannot_start)
        throw Stop{exit_refused, fmt::format("refused: nothing was stopped, because clusterd cannot start the server on {}: {}",
                                             name, printable(state.message))};
    std::string text = fmt::format("The copy of {} on {} will be the primary. {} Any data on {} is preserved until you discard it.",
                                   resource, name, copy_text(status, resource).loss_on(node), peer);
    if (primary_of(replication) == other(node))
        text += fmt::format(" Group {} will be stopped and started again.", replication.group);
    for (NodeIndex const each : {node, other(node)})
        if (replication.copies[at(each)].state.foreign_server)
            text += fmt::format(" The server that is running on {} will be shut down, and started by clusterd.",
                                status.nodes[at(each)].name);
    return text + strict_mode_warning(replication);
}

std::string overwrite_warning(Status const& status, std::string const& resource, NodeIndex node) {
    CopyState const& source = status.replicated.at(resource).copies[at(other(node))].state;
    std::string doubt;
    if (source.unverified) doubt = ", which is unverified and may itself have WRONG VALUES";
    if (source.role != CopyRole::unknown && !source.has_data) doubt = ", whose copy is EMPTY";
    std::string const differences = ComparisonStatus::of(status.replicated.at(resource)).last.differences;
    std::string const known =
        differences.empty() ? ""
                            : "The copies differ in " + printable(differences) + ", and clusterd does not know which is right. ";
    return known + fmt::format(
                       "The copy of {0} on {1} will be overwritten with the data on {2}{3}. Everything that exists only on {1} "
                       "will be lost "
                       "permanently.",
                       resource, status.nodes[at(node)].name, status.nodes[at(other(node))].name, doubt);
}

std::string rebuild_warning(Status const& status, std::string const& resource, NodeIndex node) {
    ReplicationStatus const& replication = status.replicated.at(resource);
    if (primary_of(replication) != other(node))
        refuse_copy_command(
            reasons::rebuild_needs_primary(resource, status.nodes[at(node)].name, status.nodes[at(other(node))].name));
    return overwrite_warning(status, resource, node) + " The group cannot fail over until the rebuild has finished." +
           strict_mode_warning(replication);
}

// The leader repeats these checks. They are made here so that nobody has to confirm a command that will be refused.
std::string loss_warning(Status const& status, std::string const& resource, NodeIndex node) {
    ReplicationStatus const& replication = status.replicated.at(resource);
    auto const name = [&status](NodeIndex each) { return status.nodes[at(each)].name; };
    CopyStatus const& chosen = replication.copies[at(node)];
    CopyStatus const& rival = replication.copies[at(other(node))];
    if (chosen.undecided || rival.undecided) return use_warning(status, resource, node);
    if (is_incomplete(chosen.state)) refuse_copy_command(reasons::copy_is_incomplete(resource, name(node), name(other(node))));
    if (chosen.current) refuse_copy_command(reasons::copy_is_current(resource, name(node)));
    if (rival.current && rival.state.role != CopyRole::unknown)
        refuse_copy_command(reasons::copy_is_current(resource, name(other(node))));
    if (chosen.state.role != CopyRole::replica) refuse_copy_command(reasons::copy_is_not_usable(resource, name(node)));
    std::string const alternative =
        rival.current ? fmt::format(" The copy on {0} is current. If you can start {0} again, do that instead.", name(other(node)))
                      : "";
    return fmt::format(
        "The copy of {} on {} will become the primary. {} The copy on {} is preserved until you discard it, but "
        "clusterd cannot merge the two copies.{}",
        resource, name(node), copy_text(status, resource).loss_on(node), name(other(node)), alternative);
}

// The other copy may be current, but the group cannot run beside it.
std::string loss_warning_beside_storage(Status const& status, std::string const& resource, NodeIndex node) {
    Status without_rival = status;
    without_rival.replicated.at(resource).copies[at(other(node))].current = false;
    return loss_warning(without_rival, resource, node);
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
    return overwrite_warning(status, resource, node);
}

NodeIndex node_of_copy(Status const& status, std::string const& name) {
    if (name.empty()) return status.self;
    for (NodeIndex const node : {NodeIndex::a, NodeIndex::b})
        if (status.nodes[at(node)].name == name) return node;
    refuse_copy_command(reasons::no_such_node(name, status.nodes[0].name, status.nodes[1].name));
}

// A primary on the other node has to stop first. The group is brought online again even if the choice is refused.
int use_copy(Options const& options, Status const& status, NodeIndex node, Command const& command) {
    ReplicationStatus const& replication = status.replicated.at(command.target);
    if (primary_of(replication) != other(node)) return give_or_stop(options, command);
    Options step = options;
    step.no_wait = false;
    step.silent = true;
    auto const give_to_group = [&](Verb verb) { return give_or_stop(step, {.verb = verb, .target = replication.group}); };
    try {
        give_to_group(Verb::offline);
        give_or_stop(options, command);
    } catch (Stop const&) {
        interrupted = false;
        give_to_group(Verb::online);
        throw;
    }
    return give_to_group(Verb::online);
}

bool is_data_directory(Status const& status, std::string const& resource) {
    return std::ranges::any_of(status.groups, [&](GroupStatus const& group) {
        return std::ranges::count(group.data, resource, &DataStatus::resource) > 0;
    });
}

// The database's copy on `node` is of no use while the group's other data is outdated there.
bool lacks_storage(Options const& options, std::string const& resource, NodeIndex node) {
    Daemon daemon(options.socket);
    PairSnapshot const pair(daemon);
    GroupSpec const* const group = find_by_name(pair.spec, resource).group;
    return group != nullptr && std::ranges::any_of(pair.status.old_copies, [&](auto const& mark) {
               return mark.second.node == node && marked_resource(*group, mark.first) != nullptr;
           });
}

int verify_copies(Options const& options, Command const& command) {
    try {
        return give_or_stop(options, command);
    } catch (Stop& stop) {
        if (stop.code != exit_failed || stop.result.empty()) throw;
        auto const status = parse_status(Daemon(options.socket).get("/v1/status"));
        if (!status || !status->replicated.contains(command.target)) throw;
        ComparisonStatus const comparison = ComparisonStatus::of(status->replicated.at(command.target));
        auto const finding = difference_finding(*status, command.target);
        if (finding && !comparison.running && comparison.last.verdict == ComparisonState::Verdict::different)
            stop.message = "failed: " + printable(finding->line());
        throw;
    }
}

using CopyWarning = std::string (*)(Status const&, std::string const&, NodeIndex);

int give_copy_command(Options const& options, Command command, CopyWarning warning) {
    auto const status = parse_status(Daemon(options.socket).get("/v1/status"));
    if (!status) throw Stop{exit_failed, status.error() + ". Check that clusterctl and clusterd have the same version"};
    std::string const& resource = command.target;
    if (command.verb == Verb::accept_loss && (is_data_directory(*status, resource) || status->old_copies.contains(resource)))
        return accept_storage_loss(options, resource, command.to);
    if (command.verb == Verb::verify && !status->replicated.contains(resource) && verify_mirror(options, resource))
        return exit_done;
    if (command.verb == Verb::verify && is_data_directory(*status, resource)) return verify_directory_copies(options, resource);
    if (command.verb == Verb::use && is_data_directory(*status, resource))
        return use_directory_copy(options, resource, node_of_copy(*status, command.to));
    if (is_data_directory(*status, resource))
        throw Stop{exit_refused,
                   fmt::format("refused: this command is for databases, but {0} is a data directory. Its copy on the standby is "
                               "updated automatically; see 'clusterctl status {0}'",
                               resource)};
    auto const found = status->replicated.find(resource);
    if (found == status->replicated.end() || found->second.by_agent)
        refuse_copy_command(reasons::no_such_replicated_resource(resource));
    if (warning == nullptr) return verify_copies(options, command);
    NodeIndex const node = node_of_copy(*status, command.to);
    command.to = status->nodes[at(node)].name;
    if (command.verb == Verb::accept_loss && !status->old_copies.empty() && lacks_storage(options, resource, other(node)))
        warning = loss_warning_beside_storage;
    std::string const consequence = wrapped(warning(*status, resource, node), stdout_paint().width, 0) + "\n";
    if ((command.verb == Verb::accept_loss || command.verb == Verb::use) && node == status->self)
        require_consent_to_loss(options, *status, consequence, "To continue", resource);
    else
        require_typed_name(consequence + "To continue", resource);
    return command.verb == Verb::use ? use_copy(options, *status, node, command) : give_or_stop(options, command);
}

int discard_all_copies(Options const& options, Command command) {
    auto const status = parse_status(Daemon(options.socket).get("/v1/status"));
    if (!status) throw Stop{exit_failed, status.error() + ". Check that clusterctl and clusterd have the same version"};
    NodeIndex const node = node_of_copy(*status, command.to);
    command.to = status->nodes[at(node)].name;
    std::vector<std::string> kept;
    std::string warnings;
    for (auto const& [resource, replication] : status->replicated) {
        if (!replication.copies[at(node)].kept) continue;
        kept.push_back(resource);
        warnings += wrapped(overwrite_warning(*status, resource, node), stdout_paint().width, 0) + "\n";
    }
    if (kept.empty())
        throw Stop{exit_refused,
                   fmt::format("refused: {} has no preserved copy of a database. Name the node with --node", command.to)};
    require_typed_name(warnings + "To continue", command.to);
    for (std::string const& resource : kept) {
        command.target = resource;
        if (int const code = give_or_stop(options, command); code != exit_done) return code;
    }
    return exit_done;
}

}  // namespace

void add_copy(Syntax const& app, Options const& options, Chosen& chosen) {
    auto const family = app.add_subcommand("copy", "Choose, compare or rebuild the copies of a database or a data directory");
    family.require_subcommand();
    auto const add = [&](Verb verb, char const* word, CopyWarning warning, char const* help) {
        auto const command = std::make_shared<Command>();
        command->verb = verb;
        auto const syntax = family.add_subcommand(word, help);
        auto const all = std::make_shared<bool>(false);
        auto const resource = syntax.add_option("RESOURCE", command->target,
                                                verb != Verb::rebuild && verb != Verb::discard
                                                    ? "The name of a redis, postgres, mariadb or data resource"
                                                    : "The name of a redis, postgres or mariadb resource");
        if (verb == Verb::discard)
            syntax.add_flag("--all", *all, "Discard the preserved copies of all databases on the node").excludes(resource);
        else
            resource.required();
        if (warning != nullptr)
            syntax.add_option("--node", command->to, "The node that has the copy (default: this node)").type_name("NODE");
        syntax.callback([&options, &chosen, command, warning, all, resource] {
            if (!*all && !resource.given()) Syntax::misses("RESOURCE");
            chosen = [&options, command, warning, all] {
                return *all ? discard_all_copies(options, *command) : give_copy_command(options, *command, warning);
            };
        });
    };
    add(Verb::use, "use", use_warning,
        "Declare that this copy is the right one, after a restore or to adopt a running server. The other copy is preserved. You "
        "must type a confirmation");
    add(Verb::verify, "verify", nullptr,
        "Compare the two copies while their servers run. A database's replica that differs is preserved, and stops replicating. A "
        "directory's copy is repaired. A mirror's differences are only reported");
    add(Verb::rebuild, "rebuild", rebuild_warning,
        "Replace the replica with a new copy of the primary's data. You must type a confirmation");
    add(Verb::accept_loss, "accept-loss", loss_warning,
        "Accept data loss: promote a copy that may lack acknowledged writes. The other copy is preserved. You must type a "
        "confirmation");
    add(Verb::discard, "discard", discard_warning,
        "Overwrite a preserved copy with the primary's data, so that the copy becomes a replica. You must type a confirmation");
}

}  // namespace clusterd::tool
