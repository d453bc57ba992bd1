// The plan for a new pair, and the rules that derive it from the user's answers and the facts about both machines. Pure.
#pragma once

#include "clusterd/features/setup/command/answers.hpp"
#include "clusterd/features/setup/command/facts.hpp"
#include "clusterd/features/setup/model/new_pair.hpp"
#include "clusterd/platform/machine/first_copy.hpp"
#include "config/profiles/profile.hpp"

#include <array>
#include <map>

namespace clusterd::tool::setup {

// In every array of two, the machine on which setup runs comes first, unless the survey finds the service only on the peer.
using PairFacts = std::array<MachineFacts, 2>;
using Warnings = std::vector<std::string>;

struct PlannedLink {
    std::array<OwnAddress, 2> ends;
    bool is_private = false;
};

struct PlannedFenceParameter {
    std::string name, value;
    std::string file;  // If the value is secret, the configuration names this file instead.
};

struct Plan {
    std::string cluster, group;
    std::array<std::string, 2> nodes;
    std::vector<PlannedLink> links;
    IpPrefix address;
    std::array<std::string, 2> interfaces;
    std::vector<std::string> units;
    Profiles profiles = {};                         // Those of the machine on which setup runs.
    machine::FirstCopy copy;                        // The units' configuration files.
    int port = 0;                                   // The first unit is checked on this port. It is 0 if there is no health check.
    std::map<std::string, int> further_ports = {};  // Those of the other units, from their profiles.
    bool shares_data = false;
    Duration finish_connections{0};  // Unless it is 0, the units are warm.
    Timing timing;

    ThirdVote vote = ThirdVote::none;
    std::string vote_target;  // The device, the witness's URL, etcd's URLs, the fence agent or the gateway.
    WitnessSpec access;
    std::array<std::vector<PlannedFenceParameter>, 2> fence_parameters;  // Of the device that fences this node.
    std::string fence_timeout;                                           // It is empty for the default.
    std::vector<PlannedFile> files;

    Warnings warnings;

    std::string database = {};               // The type of the database that is adopted once the pair runs.
    std::vector<std::string> adoption = {};  // Those steps, in words.
};

// Call this first, because the advice of every other check assumes that the peer runs no cluster.
Result<Done> check_peer_is_unused(PairFacts const& facts);
// Fails if the two machines cannot form a pair.
Result<Done> compare_machines(PairFacts const& facts, Warnings& warnings);

// Fails if a requested unit cannot become a resource.
Result<Done> compare_units(PairFacts const& facts, bool shares_data, Warnings& warnings);

// One reading of both machines' clocks. The peer read its clocks at some time within `uncertainty` of the local reading.
struct ClockSample {
    Duration wall_offset{}, boot_offset{};  // The peer's clock minus the local clock.
    Duration local_time{}, uncertainty{};
};
Result<Done> compare_clocks(ClockSample const& first, ClockSample const& last, Warnings& warnings);

// Sets the plan's address and interfaces.
Result<Done> place_address(std::string const& address, PairFacts const& facts, Plan& plan);

// The links of --link, or else one link for each subnet that both machines are in. Links away from the clients' network come first.
Result<std::vector<PlannedLink>> candidate_links(std::vector<std::string> const& chosen, PairFacts const& facts, Plan const& plan);

// The port on which its profile checks the unit with this index, or 0.
int port_of_profile(PairFacts const& facts, Plan const& plan, std::size_t unit);
// The port of the first unit's profile, or else the lowest port on which clients could reach the first unit at the virtual address,
// or 0.
int proposed_port(PairFacts const& facts, Plan const& plan);

// The units that become resources. A service that gets its clients from a socket unit on both machines is represented by that
// socket, which starts and stops the service.
std::vector<std::string> resource_units(PairFacts const& facts);

Duration time_to_finish_connections(Answers const& answers, PairFacts const& facts, Profiles const& profiles);

// The units that setup looks for if the user names none: those that may run warm, with the stateless ones first.
std::vector<std::string> usual_services(Profiles const& profiles);

std::string proposed_cluster_name(PairFacts const& facts);
std::string proposed_group_name(Plan const& plan, std::vector<std::string> const& protected_units = {});

bool timing_is_enough(Timing const& timing, Delays const& delays);

struct TimingProposal {
    std::string choice;  // As for --timing.
    std::string reason;
    std::string drawback = {};
};
// If `failovers_are_cheap`, the timing need not ride out the pause of a virtual machine.
TimingProposal proposed_timing(Delays const& delays, PairFacts const& facts, ThirdVote vote, bool failovers_are_cheap = false);

// Sets the plan's fence parameters, and adds the files that hold the secret ones.
Result<Done> plan_fence_devices(Answers const& answers, Plan& plan);

// Setup freezes the owner to test a real takeover, unless that would power off a machine, would take too long, or would not make
// the group fail over.
bool tests_a_takeover(Plan const& plan);

// How an existing cluster differs from what the answers ask for. Choices that the user left open are not compared.
// `witness_address` is the address of answers.witness, if it is known.
std::vector<std::string> differences_from(Spec const& spec, Answers const& answers, std::string const& witness_address);

}  // namespace clusterd::tool::setup
