// Plans the third vote, and tests it from both nodes without changing anything. See session.hpp.
#include "clusterd/features/setup/command/network_probes.hpp"
#include "clusterd/features/setup/command/session.hpp"
#include "clusterd/platform/os/clock.hpp"
#include "clusterd/platform/os/files.hpp"
#include "clusterd/programs/clusterctl/procedures/system_tools.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace clusterd::tool::setup {
namespace {

void note_vote_delay(Session& session, Duration delay) {
    session.delays.vote = std::max<Duration>(session.delays.vote, delay);
}

bool is_address_of_a_node(Session const& session, std::string const& address) {
    for (MachineFacts const& machine : session.facts)
        for (OwnAddress const& own : machine.addresses)
            if (own.address == address) return true;
    return false;
}

void survey_disk(Session& session) {
    std::string const& path = session.plan.vote_target = session.answers.quorum_disk;
    std::array<DiskFacts, 2> disks;
    for (std::size_t node = 0; node < 2; ++node) {
        disks[node] = session.nodes[node]->perform(InspectQuorumDisk{path});
        note_vote_delay(session, disks[node].read_time);
    }
    if (disks[0].bytes != disks[1].bytes || disks[0].content != disks[1].content)
        throw Stop{exit_failed, path + " is a different disk on each machine. Use the shared disk's path in /dev/disk/by-id"};
    if (!disks[0].content.empty() && session.answers.overwrite.empty())
        throw Stop{exit_refused, fmt::format("{0} contains {1}. Use an empty disk. Only if nothing uses or needs that content, add "
                                             "'--overwrite {0}' to destroy it",
                                             path, disks[0].content)};
    if (session.plan.links.size() == 1)
        session.plan.warnings.emplace_back(
            "The pair has only one link. Unless the router answers pings, an owner that is cut off can still win the "
            "quorum disk, and clients then reach no node. Connect the machines with a second cable.");
    if (path.starts_with("/dev/sd") || path.starts_with("/dev/vd") || path.starts_with("/dev/xvd") || path.starts_with("/dev/nvme"))
        session.plan.warnings.push_back(path + " can be another disk after a reboot. Prefer the disk's path in /dev/disk/by-id.");
}

void survey_witness(Session& session) {
    Plan& plan = session.plan;
    connect_to_witness(session, session.answers.witness, plan.cluster);
    MachineFacts const facts = session.witness->perform(InspectMachine{});
    session.witness->name = facts.name;
    if (facts.boot_id == session.facts[0].boot_id || facts.boot_id == session.facts[1].boot_id)
        throw Stop{exit_failed, session.answers.witness + " is one of the two nodes. The witness must be a third machine"};
    // The configuration has the address, so that a failover does not depend on DNS.
    session.order.witness_address = resolve_host(host_without_user(session.answers.witness));
    if (session.order.witness_address.empty()) session.order.witness_address = facts.ssh_address;
    if (!parse_address(session.order.witness_address))
        throw Stop{exit_failed, "the address of " + session.answers.witness + " is not known. Name the witness by its IP address"};
    Instant const start = boot_now();
    session.witness->perform(ReadClocks{});
    session.delays.vote = boot_now() - start;
    session.delays.vote += session.witness->perform(MeasureDelays{}).disk_sync;
    // The witness names the final URL when the pair is added, because a running witness may have another port.
    bool const v6 = session.order.witness_address.find(':') != std::string::npos;
    plan.vote_target = fmt::format("https://{}:7781/{}",
                                   v6 ? "[" + session.order.witness_address + "]" : session.order.witness_address, plan.cluster);
    plan.access.header_file = std::string(configuration_directory) + "witness-header";
    plan.access.ca_file = std::string(configuration_directory) + "witness.crt";
}

void survey_etcd(Session& session) {
    Plan& plan = session.plan;
    Answers const& answers = session.answers;
    plan.vote_target = value_or_stop(etcd_urls(answers.etcd, plan.cluster));
    auto const copy = [&](std::string const& source, std::string const& name, bool secret) -> std::string {
        if (source.empty()) return {};
        plan.files.push_back({name, value_or_stop(os::read_file(source, 256U << 10U)), secret});
        return configuration_directory + name;
    };
    plan.access.ca_file = copy(answers.etcd_ca_file, "etcd-ca.crt", false);
    plan.access.certificate_file = copy(answers.etcd_certificate_file, "etcd-client.crt", false);
    plan.access.certificate_key_file = copy(answers.etcd_key_file, "etcd-client.key", true);
    plan.access.header_file = copy(answers.etcd_header_file, "etcd-header", true);
    for (std::string const& text : split_blanks(plan.vote_target)) {
        Url const url = value_or_stop(parse_url(text));
        if (is_address_of_a_node(session, url.host))
            plan.warnings.push_back("The etcd member " + url.host +
                                    " runs on a node. etcd must keep its majority without either node.");
        try {
            for (auto const& node : session.nodes) note_vote_delay(session, node->perform(ConnectTo{url.host, url.port}));
        } catch (Stop const& stop) {
            if (stop.code == exit_interrupted) throw;
            throw Stop{stop.code, fmt::format("the etcd member {} cannot be reached ({}). Check the URL and the firewall", text,
                                              stop.message)};
        }
    }
}

void survey_fence_devices(Session& session) {
    Plan& plan = session.plan;
    plan.vote_target = session.answers.fence_agent;
    value_or_stop(plan_fence_devices(session.answers, plan), exit_usage);
    for (std::size_t node = 0; node < 2; ++node) {
        CheckFence request{plan.vote_target};
        for (PlannedFenceParameter const& parameter : plan.fence_parameters[node])
            request.parameters.push_back(parameter.name + "=" + parameter.value);
        session.step = "check the fence device of " + plan.nodes[node];
        try {
            session.nodes[1 - node]->perform(request);
        } catch (Stop& stop) {
            // An agent may repeat its parameters in an error message.
            for (PlannedFenceParameter const& parameter : plan.fence_parameters[node])
                for (std::size_t found = 0;
                     !parameter.file.empty() && (found = stop.message.find(parameter.value, found)) != std::string::npos;
                     found += 3)
                    stop.message.replace(found, parameter.value.size(), "***");
            throw;
        }
        session.dialog.say(fmt::format("The fence device of {} responds to {}.", plan.nodes[node], plan.nodes[1 - node]));
    }
}

void survey_gateway(Session& session) {
    std::string const& gateway = session.plan.vote_target = format_address(value_or_stop(parse_address(session.answers.gateway)));
    if (is_address_of_a_node(session, gateway) || gateway == format_address(session.plan.address.address))
        throw Stop{exit_failed, "--gateway names an address of the pair itself. Name the router of the clients' network"};
    for (auto const& node : session.nodes) note_vote_delay(session, node->perform(PingAddress{gateway}));
}

}  // namespace

void survey_vote(Session& session) {
    ThirdVote const vote = session.plan.vote = session.answers.vote();
    std::string const& overwrite = session.answers.overwrite;
    std::string const& expected = vote == ThirdVote::disk ? session.answers.quorum_disk : session.plan.cluster;
    if (!overwrite.empty() && (vote == ThirdVote::fence || vote == ThirdVote::gateway))
        throw Stop{exit_usage, "--overwrite applies only to a quorum disk, a witness and etcd"};
    if (!overwrite.empty() && overwrite != expected)
        throw Stop{exit_usage, fmt::format("--overwrite must repeat the {}, which is {}",
                                           vote == ThirdVote::disk ? "path of the quorum disk" : "name of the cluster", expected)};
    if (vote == ThirdVote::disk) survey_disk(session);
    if (vote == ThirdVote::witness) survey_witness(session);
    if (vote == ThirdVote::etcd) survey_etcd(session);
    if (vote == ThirdVote::fence) survey_fence_devices(session);
    if (vote == ThirdVote::gateway) survey_gateway(session);
}

}  // namespace clusterd::tool::setup
