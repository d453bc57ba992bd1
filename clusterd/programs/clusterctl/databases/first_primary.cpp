#include "clusterd/programs/clusterctl/databases/first_primary.hpp"

#include "clusterd/core/model/text.hpp"
#include "clusterd/diagnosis/replication_status.hpp"
#include "clusterd/platform/os/clock.hpp"

#include <fmt/format.h>

#include <thread>

namespace clusterd::tool {
namespace {

ReplicationStatus replication_in(Status const& status, std::string const& resource) {
    return status.replicated.contains(resource) ? status.replicated.at(resource) : ReplicationStatus{};
}

std::string copy_progress(Status const& status, NodeIndex node, CopyState const& state) {
    std::string_view activity = state.role == CopyRole::unknown ? "not reporting" : spell(state.role);
    if (state.role == CopyRole::rebuilding) activity = "copying";
    if (state.role == CopyRole::replica) activity = state.streaming ? "catching up" : "read-only";
    if (state.foreign_server) return status.nodes[at(node)].name + ": " + (state.cannot_start ? state.message : "shutting down");
    return fmt::format("{}: {}{}", status.nodes[at(node)].name, activity, state.message.empty() ? "" : " (" + state.message + ")");
}

// The choice is refused until the other node has probed the new resource. A start that fails is left to the caller.
void choose_adopted_copy(DatabasePair const& pair, std::string const& resource, std::string const& node) {
    Instant const deadline = boot_now() + std::chrono::seconds(20);
    while (!replication_in(pair.status(), resource).last_primary) {
        try {
            return pair.give({.verb = Verb::use, .target = resource, .to = node});
        } catch (Stop const& stop) {
            if (stop.code == exit_failed || stop.code == exit_timed_out) return;
            if (stop.code != exit_refused || boot_now() > deadline) throw;
        }
        std::this_thread::sleep_for(std::chrono::seconds(1));
    }
}

}  // namespace

void make_first_primary(DatabasePair const& pair, AdoptionPlan const& plan, std::string const& resource) {
    NodeIndex const node = pair.status().nodes[0].name == plan.primary ? NodeIndex::a : NodeIndex::b;
    pair.await([&](Status const& status) {
        for (NodeIndex const each : {node, other(node)}) {
            CopyState const state = replication_in(status, resource).copies[at(each)].state;
            if (state.role == CopyRole::unknown || state.role == CopyRole::starting) return copy_progress(status, each, state);
        }
        return std::string();
    });
    pair.dialog.say(fmt::format("{} the server on {}", plan.server.running ? "Restarting" : "Starting", plan.primary));
    choose_adopted_copy(pair, resource, plan.primary);
    pair.await([&](Status const& status) {
        ReplicationStatus const replication = replication_in(status, resource);
        CopyState const& state = replication.copies[at(node)].state;
        // A slow shutdown fails the first start, which is then repeated.
        if (state.cannot_start && !state.foreign_server)
            throw Stop{exit_failed, fmt::format("clusterd cannot start the server on {}: {}", plan.primary, state.message)};
        if (primary_of(replication) == other(node))
            throw Stop{exit_failed, "the cluster has chosen the copy on " + plan.replica + " instead"};
        return primary_of(replication) ? "" : copy_progress(status, node, state);
    });
}

void await_first_replica(DatabasePair const& pair, std::string const& resource) {
    pair.dialog.say("The primary is serving. Building the replica, which continues if you press Ctrl-C");
    // An empty copy is preserved too, until its server has shown that it is empty.
    Instant last_hope = boot_now();
    auto const look = [&](Status const& status) {
        ReplicationStatus const replication = replication_in(status, resource);
        NodeIndex const node = other(replication.last_primary.value_or(status.self));
        CopyStatus const& copy = replication.copies[at(node)];
        if (!copy.kept || !copy.state.has_data || (copy.state.role != CopyRole::replica && !copy.state.cannot_start))
            last_hope = boot_now();
        if (boot_now() - last_hope > std::chrono::seconds(15))
            throw Stop{exit_failed, fmt::format("{1} may have data of its own, which is preserved. To overwrite it, run "
                                                "'clusterctl copy discard {0} --node {1}'",
                                                resource, status.nodes[at(node)].name)};
        return copy.current ? "" : copy_progress(status, node, copy.state);
    };
    try {
        pair.await(look);
    } catch (Stop& stop) {
        stop.message =
            fmt::format("{}.\nThe database is adopted, but cannot fail over until 'clusterctl status' shows a current replica.",
                        trim_end(stop.message, ". "));
        throw;
    }
}

}  // namespace clusterd::tool
