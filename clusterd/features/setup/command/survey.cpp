// Tests the two machines and the network between them, and completes the plan. See session.hpp.
#include "clusterd/core/model/names.hpp"
#include "clusterd/features/data/command/encrypted_places.hpp"
#include "clusterd/features/databases/command/adoption_plan.hpp"
#include "clusterd/features/setup/command/database.hpp"
#include "clusterd/features/setup/command/file_copies.hpp"
#include "clusterd/features/setup/command/plan_output.hpp"
#include "clusterd/features/setup/command/port_offer.hpp"
#include "clusterd/features/setup/command/session.hpp"
#include "clusterd/features/setup/command/tunnel_survey.hpp"
#include "clusterd/features/standby/command/closed_ports.hpp"
#include "clusterd/platform/os/clock.hpp"
#include "clusterd/programs/clusterctl/procedures/daemon_pair.hpp"
#include "clusterd/programs/clusterctl/procedures/system_tools.hpp"
#include "config/advice/advice.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <set>

namespace clusterd::tool::setup {
namespace {

std::string in_milliseconds(Duration time) {
    return fmt::format("{:.1f} ms", std::chrono::duration<double, std::milli>(time).count());
}

// The reading with the shortest round trip is the most exact one.
ClockSample sample_clocks(Machine& peer) {
    ClockSample best{.uncertainty = Duration::max()};
    for (int round = 0; round < 5; ++round) {
        Duration const wall = std::chrono::system_clock::now().time_since_epoch();
        Duration const before{boot_now().ns};
        ClockReading const clocks = peer.perform(ReadClocks{});
        Duration const half = (Duration{boot_now().ns} - before) / 2;
        if (half < best.uncertainty)
            best = {Duration(clocks.wall_ns) - wall - half, Duration(clocks.boot_ns) - before - half, before + half, half};
    }
    return best;
}

// A user that only one machine's running service shows is looked up on both machines.
void inspect_accounts(Session& session) {
    std::set<std::string> users;
    for (MachineFacts const& machine : session.facts)
        for (UnitFacts const& unit : machine.units) users.insert(unit.users.begin(), unit.users.end());
    if (users.empty()) return;
    for (std::size_t node = 0; node < 2; ++node)
        session.facts[node].accounts = session.nodes[node]->perform(InspectMachine{.users = {users.begin(), users.end()}}).accounts;
}

void test_link(Session& session, PlannedLink const& link) {
    int const mtu = std::min(link.ends[0].mtu, link.ends[1].mtu);
    Duration worst{};
    for (std::size_t node = 0; node < 2; ++node)
        session.nodes[node]->perform(StartEcho{link.ends[node].address, link.ends[1 - node].address});
    for (std::size_t node = 0; node < 2; ++node)
        worst = std::max(worst, session.nodes[node]->perform(ProbeLink{link.ends[node].address, link.ends[1 - node].address, mtu}));
    session.delays.round_trip = std::max(session.delays.round_trip, worst);
    session.dialog.say(fmt::format("The link from {} to {} works in both directions (MTU {}, round trip {}).", link.ends[0].address,
                                   link.ends[1].address, mtu, in_milliseconds(worst)));
}

void warn_about_links(Plan& plan) {
    for (PlannedLink const& link : plan.links) {
        if (link.ends[0].mtu != link.ends[1].mtu)
            plan.warnings.push_back(fmt::format("{} of {} has an MTU of {}, but {} of {} has {}. Make the MTUs equal.",
                                                link.ends[0].interface, plan.nodes[0], link.ends[0].mtu, link.ends[1].interface,
                                                plan.nodes[1], link.ends[1].mtu));
        for (OwnAddress const& end : link.ends)
            if (!end.permanent)
                plan.warnings.push_back(end.address +
                                        " is a dynamic address. Reserve it, because the link fails if the address changes.");
    }
}

void test_links(Session& session) {
    Plan& plan = session.plan;
    std::vector<std::string> failures;
    for (PlannedLink const& link : value_or_stop(candidate_links(session.answers.links, session.facts, plan))) {
        try {
            test_link_with_offer(session, link, [&] { test_link(session, link); });
            plan.links.push_back(link);
        } catch (Stop const& stop) {
            bool const lost = session.nodes[0]->is_lost() || session.nodes[1]->is_lost();
            if (lost || stop.code == exit_interrupted || !session.answers.links.empty()) throw;
            failures.push_back(stop.message);
        }
        for (auto const& node : session.nodes) node->perform(StopEchoes{});
    }
    if (plan.links.empty()) throw Stop{exit_failed, failures.back()};
    for (std::string const& failure : failures) plan.warnings.push_back("A possible link is not used: " + failure + ".");
    warn_about_links(plan);
    choose_private_links(session);
}

void choose_port(Session& session) {
    Plan& plan = session.plan;
    if (plan.units.empty()) return;
    std::string choice = session.answers.port;
    int const proposal = proposed_port(session.facts, plan);
    if (choice.empty())
        choice = session.dialog.ask("TCP port for the health check of " + plan.units.front() + ", or 'none'",
                                    proposal == 0 ? "none" : std::to_string(proposal), check_port);
    plan.port = value_or_stop(parse_service_port(choice));
    for (std::size_t unit = 1; unit < plan.units.size(); ++unit)
        plan.further_ports[plan.units[unit]] = port_of_profile(session.facts, plan, unit);
    if (plan.port == 0 && !session.answers.port.empty())
        for (Profile& profile : plan.profiles)
            if (matches_any(profile.units, plan.units.front())) profile.check.reset();
    auto const check = profile_of_unit(plan.profiles, plan.units.front()).check;
    if (plan.port == 0 && session.answers.port.empty() && proposal == 0 && (!check || check->port != 0))
        plan.warnings.push_back(plan.units.front() +
                                " gets no health check, because it does not listen on a TCP port that clients "
                                "could reach at the virtual address. If it will, name the port with --port.");
}

// A needless failover is cheap only for a group without data.
bool accepts_needless_failovers(Session const& session) {
    Answers const& answers = session.answers;
    return !session.plan.shares_data && answers.database.empty() && answers.protect.empty() && answers.from.empty() &&
           session.state_left_behind.empty();
}

void choose_timing(Session& session) {
    Delays& delays = session.delays;
    for (auto const& node : session.nodes) {
        Delays const measured = node->perform(MeasureDelays{});
        delays.disk_sync = std::max<Duration>(delays.disk_sync, measured.disk_sync);
        delays.scheduling = std::max<Duration>(delays.scheduling, measured.scheduling);
    }
    std::string const vote = session.plan.vote == ThirdVote::fence ? "" : ", third vote " + in_milliseconds(delays.vote);
    session.dialog.say(fmt::format("The longest measured delays are: disk sync {}, scheduling {}{}.",
                                   in_milliseconds(delays.disk_sync), in_milliseconds(delays.scheduling), vote));
    std::string choice = session.answers.timing;
    if (choice.empty()) {
        TimingProposal const proposal =
            proposed_timing(delays, session.facts, session.plan.vote, accepts_needless_failovers(session));
        session.dialog.say(fmt::format("Setup proposes the timing '{}'. {}", proposal.choice, proposal.reason));
        if (!proposal.drawback.empty()) session.dialog.say(proposal.drawback);
        choice = proposal.choice;
    }
    session.plan.timing = value_or_stop(parse_timing_choice(choice));
    if (timing_is_enough(session.plan.timing, delays)) return;
    Timing const& timing = session.plan.timing;
    session.plan.warnings.push_back(fmt::format(
        "The timing leaves little margin for the measured delays, so needless failovers are possible. It allows {} for the network "
        "and scheduling together, and {} for winning the third vote. Choose a longer timing with --timing.",
        in_milliseconds(timing.suspect - timing.heartbeat),
        in_milliseconds(timing.permit - timing.suspect - timing.heartbeat - timing.kill)));
}

void check_configuration(Plan& plan) {
    ParseResult result = parse_config(configuration_of(plan), "cluster.xml");
    if (result.spec) std::ranges::move(advice_on(*result.spec), std::back_inserter(result.problems));
    std::string errors;
    for (Problem const& problem : result.problems) {
        if (problem.warning) plan.warnings.push_back(problem.message);
        if (!problem.warning) errors += "\n  " + problem.message;
    }
    char const* const advice = plan.vote == ThirdVote::fence ? "\nGive a secret parameter as --fence-secret NAME=FILE" : "";
    if (!result.spec) throw Stop{exit_failed, "the configuration would not be valid:" + errors + advice};
}

// The group starts on the first node, whose files are copied. A service must stay where it runs, because its data is there.
void put_running_node_first(Session& session) {
    auto const runs_service = [](MachineFacts const& machine) { return std::ranges::any_of(machine.units, &UnitFacts::running); };
    if (runs_service(session.facts[0]) || !runs_service(session.facts[1])) return;
    session.say(fmt::format("The service runs only on {}, and stays there.", session.facts[1].name));
    Plan& plan = session.plan;
    auto const swap_each = [](auto&... both) { (std::swap(both[0], both[1]), ...); };
    swap_each(session.nodes, session.facts, plan.nodes, plan.interfaces, plan.fence_parameters);
    for (PlannedLink& link : plan.links) swap_each(link.ends);
    session.peer_is_first = true;
}

Texts nodes_that_print(Session& session, Texts const& command, std::string_view text) {
    Texts names;
    for (auto const& node : session.nodes)
        if (node->perform(RunProgram{command}).output.find(text) != std::string::npos) names.push_back(node->name);
    return names;
}

void warn_about_selinux(Session& session) {
    Texts enforcing = nodes_that_print(session, {"getenforce"}, "Enforcing");
    if (enforcing.empty()) return;
    if (enforcing.size() == 1)
        session.plan.warnings.push_back(
            fmt::format("SELinux is enforcing on {} only, so a service may be refused there although it works on the other node.",
                        enforcing[0]));
    for (std::string const& name : nodes_that_print(session, {"semodule", "--list-modules"}, "clusterd"))
        std::erase(enforcing, name);
    if (!enforcing.empty())
        session.plan.warnings.push_back(
            fmt::format("clusterd's SELinux module is missing on {}, so the address firewall and mirrors may fail. Run "
                        "'semodule -i /usr/share/clusterd/clusterd.cil' there.",
                        listed(enforcing)));
}

// Nothing in the container can change this, so status does not repeat it.
void warn_about_containers(Session& session) {
    Texts const contained =
        nodes_that_print(session, {"sh", "-c", "systemd-detect-virt --private-users && echo contained"}, "contained");
    if (!contained.empty())
        session.plan.warnings.push_back(
            fmt::format("On {}, clusterd runs in an unprivileged container. It cannot use mirrors or mount disks there. By default "
                        "it also lacks "
                        "real-time priority and locked memory, so an overloaded host can cause a failover.",
                        listed(contained)));
}

void test_pair(Session& session, ClockSample const& first_clocks) {
    warn_about_selinux(session);
    warn_about_containers(session);
    session.step = "test the links";
    test_links(session);
    session.step = "check the third vote";
    survey_vote(session);
    session.step = "choose the timing";
    choose_timing(session);
    session.step = "compare the clocks";
    value_or_stop(compare_clocks(first_clocks, sample_clocks(*session.nodes[1]), session.plan.warnings));
}

}  // namespace

void inspect_nodes(Session& session, std::vector<std::string> const& units) {
    for (std::size_t node = 0; node < 2; ++node) {
        if (!session.nodes[node]) continue;
        session.facts[node] = session.nodes[node]->perform(InspectMachine{units});
        session.nodes[node]->name = session.plan.nodes[node] = session.facts[node].name;
    }
}

void require_unused_peer(Session& session) {
    session.step = "compare the machines";
    if (auto const unused = check_peer_is_unused(session.facts); !unused) throw Stop{exit_refused, unused.error()};
    value_or_stop(compare_machines(session.facts, session.plan.warnings));
    session.dialog.say(
        fmt::format("Connected to {}. Both machines have clusterd {}.", session.facts[1].name, session.facts[1].version));
}

void survey_pair(Session& session) {
    test_pair(session, sample_clocks(*session.nodes[1]));
}

void survey(Session& session) {
    Answers const& answers = session.answers;
    Plan& plan = session.plan;
    ClockSample const first_clocks = sample_clocks(*session.nodes[1]);
    session.step = "check the service";

    plan.database = database_type_of(answers.database);
    plan.shares_data = answers.shares_data == "yes" || (!plan.database.empty() && answers.vote() == ThirdVote::gateway);
    inspect_nodes(session, answers.units());
    inspect_accounts(session);
    plan.units = resource_units(session.facts);
    plan.finish_connections = time_to_finish_connections(answers, session.facts, plan.profiles);
    value_or_stop(compare_units(session.facts, plan.shares_data, plan.warnings));

    session.step = "check the virtual IP address";
    value_or_stop(place_address(answers.address, session.facts, plan));
    session.nodes[0]->perform(RequireUnusedAddress{format_address(plan.address.address), plan.interfaces[0]});
    survey_address(session);
    choose_port(session);
    plan.group = answers.group.empty() ? proposed_group_name(plan, answers.protect) : answers.group;
    plan.cluster = answers.name.empty() ? proposed_cluster_name(session.facts) : answers.name;

    test_pair(session, first_clocks);
    put_running_node_first(session);
    session.step = "find the service's files";
    plan_file_copies(session);
    survey_database(session);
    session.step = "check the configuration";
    check_configuration(plan);
    if (!answers.protect.empty()) return;
    session.step = "compare the disks and firewalls";
    Spec const planned = parsed_configuration(final_configuration(session)).spec;
    std::string const& first = plan.database.empty() ? plan.nodes[0] : answers.primary;
    require_encrypted_places(session, first, {}, planned);
    plan.warnings.append_range(require_closed_ports(session, first, new_ports({}, planned)));
}

}  // namespace clusterd::tool::setup
