// The proposals of plan.hpp for names and timing, the fence devices, and the comparison with an existing cluster.
#include "clusterd/features/setup/command/plan.hpp"

#include "clusterd/features/databases/command/adoption_plan.hpp"
#include "config/text/spelling.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace clusterd::tool::setup {
namespace {

// The measured delays must fit this many times into the timing, because they were measured for only a moment.
constexpr int timing_safety_factor = 4;

Result<Done> add_fence_parameter(FenceParameter const& parameter, bool secret, Plan& plan) {
    if (!parameter.node.empty() && parameter.node != plan.nodes[0] && parameter.node != plan.nodes[1])
        return Error{fmt::format("the fence parameter '{}' is for the node '{}', but the nodes are called {} and {}",
                                 parameter.name, parameter.node, plan.nodes[0], plan.nodes[1])};
    for (std::size_t node = 0; node < 2; ++node) {
        if (!parameter.node.empty() && parameter.node != plan.nodes[node]) continue;
        auto& parameters = plan.fence_parameters[node];
        if (std::any_of(parameters.begin(), parameters.end(), [&](auto const& other) { return other.name == parameter.name; }))
            return Error{fmt::format("the fence parameter '{}' is given twice for {}", parameter.name, plan.nodes[node])};
        std::string const file = fmt::format("fence-{}.{}", plan.nodes[node], parameter.name);
        parameters.push_back({parameter.name, parameter.value, secret ? configuration_directory + file : ""});
        if (secret) plan.files.push_back({file, parameter.value + "\n"});
    }
    return Done{};
}

bool has_fence_devices(Spec const& spec, Answers const& answers) {
    auto const matches = [&](FenceSpec const& fence) {
        auto const& attributes = fence.device.attributes;
        for (std::string const& text : answers.fence_parameters) {
            auto const parameter = parse_fence_parameter(text);
            if (!parameter || (!parameter->node.empty() && parameter->node != spec.nodes[at(fence.node)].name)) continue;
            auto const found = attributes.find("param:" + parameter->name);
            if (found == attributes.end() || found->second != parameter->value) return false;
        }
        return attributes.at("agent") == answers.fence_agent;
    };
    auto const has_device = [&](NodeIndex node) {
        return std::any_of(spec.fences.begin(), spec.fences.end(), [&](auto const& f) { return f.node == node && matches(f); });
    };
    return spec.tiebreaker.kind == TiebreakerSpec::Kind::fence && has_device(NodeIndex::a) && has_device(NodeIndex::b);
}

bool is_same_address(std::string const& first, std::string const& second) {
    auto const a = parse_address(first.substr(0, first.find('/')));
    auto const b = parse_address(second.substr(0, second.find('/')));
    return a && b && *a == *b;
}

bool has_vote(Spec const& spec, Answers const& answers, std::string const& witness_address) {
    std::string const configured = spec.quorum_disk.value_or("");
    switch (answers.vote()) {
        case ThirdVote::disk:
            return configured == answers.quorum_disk;
        case ThirdVote::witness: {
            auto const url = parse_url(configured);
            return url && (witness_address.empty() || url->host == host_without_user(answers.witness) ||
                           is_same_address(url->host, witness_address));
        }
        case ThirdVote::etcd: {
            auto const urls = etcd_urls(answers.etcd, spec.cluster);
            return urls && configured == "etcd:" + *urls;
        }
        case ThirdVote::fence:
            return has_fence_devices(spec, answers);
        case ThirdVote::gateway:
            return is_same_address(spec.tiebreaker.gateway, answers.gateway);
        case ThirdVote::none:
            break;
    }
    return true;
}

GroupSpec const* group_with_address(Spec const& spec, std::string const& address) {
    for (GroupSpec const& group : spec.groups)
        for (ResourceSpec const& resource : group.resources) {
            if (resource.type != "ip-address") continue;
            for (std::string const& word : split_blanks(resource.attributes.at("address"))) {
                bool const same_length =
                    address.find('/') == std::string::npos || word.ends_with(address.substr(address.find('/')));
                if (is_same_address(word, address) && same_length) return &group;
            }
        }
    return nullptr;
}

void compare_group(Spec const& spec, Answers const& answers, std::vector<std::string>& differences) {
    GroupSpec const* const group = group_with_address(spec, answers.address);
    if (group == nullptr) return differences.push_back("it has no virtual IP address " + answers.address);
    if (!answers.group.empty() && answers.group != group->name) differences.push_back("the group is called " + group->name);
    if (!answers.finish_connections.empty() && group->finish_connections != time_to_finish_connections(answers, {}, {}))
        differences.push_back(
            fmt::format("group {} has finish-connections=\"{}\"", group->name, format_duration(group->finish_connections)));
    if (!answers.shares_data.empty() && group->shares_data != (answers.shares_data == "yes"))
        differences.push_back(fmt::format("group {} has shares-data=\"{}\"", group->name, group->shares_data ? "yes" : "no"));
    // A group that has only its address is still waiting for the adoption.
    if (!answers.database.empty() && group->resources.size() > 1 &&
        std::ranges::count(group->resources, database_type_of(answers.database), &ResourceSpec::type) == 0)
        differences.push_back(fmt::format("group {} does not replicate {}", group->name, answers.database));
    for (std::string const& unit : answers.units()) {
        auto const runs_unit = [&](ResourceSpec const& r) {
            return r.type == "service" && (r.attributes.at("unit") == unit || r.attributes.at("unit") == socket_of(unit));
        };
        if (std::none_of(group->resources.begin(), group->resources.end(), runs_unit))
            differences.push_back(fmt::format("group {} does not run {}", group->name, unit));
    }
}

bool has_link(Spec const& spec, std::string const& text) {
    std::string const first = text.substr(0, text.find(','));
    std::string const second = text.substr(text.find(',') + 1);
    for (std::size_t link = 0; link < spec.nodes[0].links.size(); ++link) {
        std::string const& a = spec.nodes[0].links[link].address;
        std::string const& b = spec.nodes[1].links[link].address;
        if ((is_same_address(a, first) && is_same_address(b, second)) || (is_same_address(b, first) && is_same_address(a, second)))
            return true;
    }
    return false;
}

TimingProposal shortest_safe_timing(Delays const& delays, ThirdVote vote) {
    if (vote == ThirdVote::etcd && timing_is_enough(*parse_timing_choice("5s"), delays))
        return {"5s", "etcd does not respond for 1 to 2 s while it elects a leader, and this permit outlasts an election."};
    if (timing_is_enough(*parse_timing_choice("default"), delays)) return {"default", "The measured delays leave a wide margin."};
    for (char const* const permit : {"2s", "3s", "5s"})
        if (timing_is_enough(*parse_timing_choice(permit), delays))
            return {permit, "The measured delays are too long for the profile 'default'."};
    return {"wan", "The measured delays are too long for a shorter permit."};
}

}  // namespace

std::string proposed_cluster_name(PairFacts const& facts) {
    // The name is also the pair's name on a witness and in etcd, so different pairs must get different names.
    auto const [first, second] = std::minmax(facts[0].name, facts[1].name);
    return first.substr(0, longest_name / 2) + "-" + second.substr(0, longest_name / 2);
}

std::string proposed_group_name(Plan const& plan, std::vector<std::string> const& protected_units) {
    std::vector<std::string> const& units = plan.units.empty() ? protected_units : plan.units;
    std::string const unit = units.empty() ? plan.database : units.front();
    std::string const name = unit.substr(0, std::min<std::size_t>(unit.find_first_of("@."), 40));
    for (std::string const& candidate : {name, std::string("main"), std::string("main-group")})
        if (!check_name(candidate) && candidate != plan.nodes[0] && candidate != plan.nodes[1]) return candidate;
    return "group";
}

bool timing_is_enough(Timing const& timing, Delays const& delays) {
    Duration const renewal = delays.round_trip + 2 * delays.scheduling;
    // An access to a witness takes two round trips, and a lone node needs two accesses and one fsync to get a permit.
    Duration const arbitration = 4 * delays.vote + 3 * delays.disk_sync + delays.scheduling;
    return timing_safety_factor * renewal < timing.suspect - timing.heartbeat &&
           timing_safety_factor * arbitration < timing.permit - timing.suspect - timing.heartbeat - timing.kill;
}

TimingProposal proposed_timing(Delays const& delays, PairFacts const& facts, ThirdVote vote, bool failovers_are_cheap) {
    TimingProposal shortest = shortest_safe_timing(delays, vote);
    MachineFacts const& guest = facts[0].hypervisor.empty() ? facts[1] : facts[0];
    if (guest.hypervisor.empty() || !timing_is_enough(*parse_timing_choice("vm"), delays)) return shortest;
    if (Duration const permit = parse_timing_choice(shortest.choice)->permit;
        failovers_are_cheap && permit < parse_timing_choice("vm")->permit)
        return {shortest.choice,
                vote == ThirdVote::etcd
                    ? shortest.reason
                    : fmt::format("The measured delays allow a failover in about {} s.", permit / std::chrono::seconds(1)),
                "Pausing a virtual machine then causes a failover, which is cheap without data. '--timing vm' waits 6 s."};
    return {"vm",
            fmt::format("{} runs on a virtual machine ({}). This timing rides out a pause of 4 s for a snapshot or a live "
                        "migration, and a failover takes about 6 s. If your machines are never paused, add '--timing default' for "
                        "a failover in about 1 s.",
                        guest.name, guest.hypervisor)};
}

Result<Done> plan_fence_devices(Answers const& answers, Plan& plan) {
    plan.fence_timeout = standard_duration(answers.fence_timeout).value_or(answers.fence_timeout);
    for (bool const secret : {false, true})
        for (std::string const& text : secret ? answers.fence_secrets : answers.fence_parameters) {
            auto const parameter = parse_fence_parameter(text);
            if (!parameter) return parameter.failure();
            if (auto const added = add_fence_parameter(*parameter, secret, plan); !added) return added;
        }
    auto const& [local, peer] = plan.fence_parameters;
    auto const is_shared = [&others = peer](PlannedFenceParameter const& own) {
        return std::any_of(others.begin(), others.end(), [&](auto const& p) { return p.name == own.name && p.value == own.value; });
    };
    if (local.size() == peer.size() && std::all_of(local.begin(), local.end(), is_shared))
        return Error{
            fmt::format("both fence devices have the same parameters, so both would power off the same machine. Give each "
                        "node its own address or plug, as in --fence-param {}:ip=10.0.0.201 --fence-param {}:ip=10.0.0.202",
                        plan.nodes[0], plan.nodes[1])};
    return Done{};
}

bool tests_a_takeover(Plan const& plan) {
    // The test interrupts the clients for a whole permit.
    if (plan.timing.permit > std::chrono::seconds(6)) return false;
    return plan.vote != ThirdVote::fence && !(plan.vote == ThirdVote::gateway && plan.shares_data);
}

std::vector<std::string> differences_from(Spec const& spec, Answers const& answers, std::string const& witness_address) {
    std::vector<std::string> differences;
    if (!answers.name.empty() && answers.name != spec.cluster) differences.push_back("it is called " + spec.cluster);
    if (!answers.address.empty()) compare_group(spec, answers, differences);
    if (!has_vote(spec, answers, witness_address)) differences.emplace_back("it has a different third vote");
    if (auto const timing = parse_timing_choice(answers.timing); timing && timing->permit != spec.timing.permit)
        differences.push_back("its permit is " + format_duration(spec.timing.permit));
    for (std::string const& link : answers.links)
        if (!has_link(spec, link)) differences.push_back("it has no link " + link);
    return differences;
}

}  // namespace clusterd::tool::setup
