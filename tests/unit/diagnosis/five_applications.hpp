// A healthy pair as alpha sees it. It runs five groups, each with an address and copied data.
#pragma once

#include "clusterd/core/model/cause.hpp"
#include "clusterd/diagnosis/failover_verdict.hpp"

namespace clusterd {

struct FiveApplications {
    FiveApplications() {
        status.cluster = "office";
        status.role = Role::joined;
        status.permit = PermitSource::joined;
        status.permit_remaining_ms = 900;
        status.nodes[0] = {"alpha", NodeState::up, 1, {{"10.0.0.1", true, 10}}};
        status.nodes[1] = {"beta", NodeState::up, 2, {{"10.0.0.2", true, 10}}};
        spec.quorum_disk = status.quorum.disk = "/dev/quorum";
        status.quorum.state = QuorumState::ok;
        status.facts.known = status.facts.has_state = status.facts.has_vote = status.facts.peer_reads_disk = true;
        for (char const* const name : {"shop", "wiki", "mail", "files", "broker"}) add_group(name);
    }

    void add_group(std::string const& name) {
        GroupSpec& configured = spec.groups.emplace_back();
        GroupStatus& group = status.groups.emplace_back();
        configured.name = group.name = name;
        group.state = GroupState::online;
        group.owner = NodeIndex::a;
        group.data.push_back({name + "-data", "/srv/" + name, "copy"});
        for (std::string const& resource : {name + "-ip", name + "-data"}) {
            configured.resources.emplace_back().name = group.resources.emplace_back().name = resource;
            group.resources.back().report.state = ResourceState::online;
            inspections.peer->looked_at.push_back(resource);
        }
        configured.resources[0].traits.floating_address = configured.resources[1].traits.copied = true;
        configured.resources[0].attributes["address"] = group.resources[0].address = "192.168.100.200";
        configured.resources[1].replication.max_loss = std::chrono::seconds(30);
    }

    void use_router() {
        spec.quorum_disk.reset();
        status.quorum = {};
        spec.tiebreaker = status.quorum.tiebreaker = {TiebreakerSpec::Kind::gateway, "10.0.0.254"};
        status.quorum.gateway_responds = true;
    }

    void fill_standby_disk() {
        status.warn({.cause = Cause::storage_filling, .message = "The disk is nearly full.", .node = "beta"});
        for (GroupStatus const& group : status.groups) {
            status.warn({.cause = Cause::storage_failed,
                         .message = "On beta, the disk of /var is full.",
                         .next = "Free some space on beta.",
                         .group = group.name,
                         .hinders = NodeIndex::b,
                         .node = "beta",
                         .fault = FaultKind::full,
                         .device = "8:1"});
            status.warn(Cause::data_not_copied, group.data[0].path + " is not being copied.", "", group.name);
            status.old_copies[group.data[0].resource].node = NodeIndex::b;
        }
    }

    Status const& judged() {
        add_failover_verdicts(status, spec, inspections);
        return status;
    }

    Spec spec;
    Status status;
    Readinesses inspections{Readiness{}, Readiness{}};
};

}  // namespace clusterd
