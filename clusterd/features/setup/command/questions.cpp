// The questions that setup asks on a terminal before it tests anything. See session.hpp.
#include "clusterd/diagnosis/failover_verdict.hpp"
#include "clusterd/features/databases/command/adoption_plan.hpp"
#include "clusterd/features/setup/command/session.hpp"
#include "clusterd/wire/actions/applications.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace clusterd::tool::setup {
namespace {

std::string proposed_service(Session& session) {
    inspect_nodes(session, usual_services(session.plan.profiles));
    std::string installed;
    for (std::size_t index = 0; index < session.facts[0].units.size() && index < session.facts[1].units.size(); ++index) {
        UnitFacts const& local = session.facts[0].units[index];
        if (!local.installed || !session.facts[1].units[index].installed) continue;
        std::string const name = local.name.substr(0, local.name.find('.'));
        if (local.running) return name;
        if (installed.empty()) installed = name;
    }
    return installed;
}

void ask_for_fence_password(Session& session, std::string const& node) {
    std::string const password = session.dialog.ask_secret("Password of the device for " + node + " (Enter if there is none)");
    if (!password.empty()) session.answers.fence_secrets.push_back(node + ":password=" + password);
}

void ask_for_fence_devices(Session& session) {
    Answers& answers = session.answers;
    Dialog const& dialog = session.dialog;
    if (!answers.fence_parameters.empty() || !answers.fence_secrets.empty()) return;
    dialog.say(
        fmt::format("Describe the device that powers off each node, as NAME=VALUE with spaces between the parameters. An example "
                    "is 'ip=10.0.0.201 username=cluster lanplus=1'. '{} -o metadata' lists all parameters.",
                    answers.fence_agent));
    auto const validate = [](std::string const& text) -> std::optional<Error> {
        for (std::string const& word : split_blanks(text)) {
            auto const parameter = parse_fence_parameter(word);
            if (!parameter) return Error{"is not valid: " + parameter.error()};
            if (!parameter->node.empty()) return Error{"names a node. Write only NAME=VALUE"};
        }
        return std::nullopt;
    };
    for (MachineFacts const& node : session.facts) {
        for (std::string const& word :
             split_blanks(dialog.ask("Parameters for " + node.name + ", without the password", "", validate)))
            answers.fence_parameters.push_back(node.name + ":" + word);
        ask_for_fence_password(session, node.name);
    }
}

// Only the plan can show that an application has no data.
bool is_known_to_have_data(Session& session) {
    Answers const& answers = session.answers;
    auto const is_database = [](std::string const& unit) { return !database_type_of(unit).empty(); };
    if (!answers.database.empty() || answers.shares_data == "yes" || std::ranges::any_of(answers.protect, is_database)) return true;
    return !answers.protect.empty() &&
           !session.nodes[0]->perform(FindLeftState{Answers{.services = answers.protect}.units()}).empty();
}

void list_votes(Session& session) {
    Answers const& answers = session.answers;
    Dialog const& dialog = session.dialog;
    std::string const name = !answers.protect.empty()    ? answers.protect.front()
                             : !answers.services.empty() ? answers.services.front()
                             : !answers.database.empty() ? answers.database
                                                         : "the service";
    bool const has_data = is_known_to_have_data(session);
    auto const verdict = [](ThirdVote vote, bool with_data) {
        return std::string(verdict_label(planned_verdict({.vote = vote, .has_data = with_data})));
    };
    auto const offer = [&](char const* answer, std::string const& text) { dialog.say(text, fmt::format("  {:<14}", answer)); };
    auto const result = [&](ThirdVote vote) { return fmt::format("{} {}", name, verdict(vote, has_data)); };
    dialog.print("\n");
    dialog.say(fmt::format(
        "When a machine is lost, a third vote decides whether the other one may run {}. Type what your site has:", name));
    offer("witness HOST", fmt::format("Any third Linux machine: {}.", result(ThirdVote::witness)));
    offer("disk PATH", fmt::format("An empty shared disk of at least 8 MiB: {}.", result(ThirdVote::disk)));
    offer("etcd URLS", fmt::format("An etcd cluster: {}.", result(ThirdVote::etcd)));
    offer("fence AGENT", fmt::format("A fence device for each machine: {} if the device still has power. Add the parameters, as in "
                                     "'fence fence_ipmilan {}:ip=10.0.0.201 {}:ip=10.0.0.202 username=cluster'.",
                                     result(ThirdVote::fence), session.facts[0].name, session.facts[1].name));
    std::string const weakness =
        has_data ? fmt::format("{}, because {} has data. After a power cut, it stays down until you act.",
                               verdict(ThirdVote::gateway, true), name)
                 : fmt::format(
                       "{} if {} has shared or copied data. Otherwise it {}, but a network fault can make it run on both machines.",
                       verdict(ThirdVote::gateway, true), name, verdict(ThirdVote::gateway, false));
    std::string const& router = session.facts[0].router;
    offer(router.empty() ? "router IP" : "router",
          fmt::format("Only {}. WEAKER: {} 'clusterctl witness connect HOST' adds a witness later.",
                      router.empty() ? "a router" : "the router " + router, weakness));
}

void choose_vote(Session& session) {
    Answers& answers = session.answers;
    Dialog const& dialog = session.dialog;
    list_votes(session);
    ThirdVote vote = ThirdVote::none;
    dialog.ask("Third vote", "", [&](std::string const& line) -> std::optional<Error> {
        auto const chosen = take_vote_choice(line, answers);
        if (!chosen) return chosen.failure();
        vote = *chosen;
        return std::nullopt;
    });
    if (!answers.fence_parameters.empty())
        for (MachineFacts const& node : session.facts) ask_for_fence_password(session, node.name);
    if (vote == ThirdVote::gateway && answers.gateway.empty()) answers.gateway = session.facts[0].router;
    if (answers.vote() != ThirdVote::none) return;
    if (vote == ThirdVote::witness) answers.witness = dialog.ask("Host name or address of the third machine", "", check_host);
    if (vote == ThirdVote::disk)
        answers.quorum_disk = dialog.ask("Path of the disk, such as /dev/disk/by-id/...", "", check_absolute_path);
    if (vote == ThirdVote::etcd) answers.etcd = dialog.ask("URLs of the etcd members, with spaces between them", "", check_etcd);
    if (vote == ThirdVote::fence) answers.fence_agent = dialog.ask("Fence agent", "fence_ipmilan", check_fence_agent);
    if (vote == ThirdVote::gateway) answers.gateway = dialog.ask("Address of the router", "", check_gateway);
}

}  // namespace

void ask_for_peer(Session& session) {
    if (session.answers.peer.empty())
        session.answers.peer = session.dialog.ask("Host name or address of the other machine", "", check_host);
}

void ask_for_service(Session& session) {
    Answers& answers = session.answers;
    if (answers.address.empty())
        answers.address =
            session.dialog.ask("Virtual IP address (an unused address for clients)", "", [&](std::string const& text) {
                if (auto const parsed = parse_virtual_address(text); !parsed) return std::optional(parsed.failure());
                Plan trial;
                auto const placed = place_address(text, session.facts, trial);
                return placed ? std::nullopt : std::optional(Error{"cannot be used: " + placed.error()});
            });
    if (answers.no_service || !answers.services.empty() || !answers.database.empty() || !answers.protect.empty()) return;
    std::string const guess = proposed_service(session);
    // Setup stops the service on the other machine and replaces its files there, so a guess is not enough.
    if (!guess.empty() && !session.dialog.asks())
        throw Stop{exit_usage, fmt::format("--service is missing, and both machines have {0}. Add '--service {0}' to move it with "
                                           "the address, or '--service none' to move only the address",
                                           guess)};
    auto const validate = [&](std::string const& text) -> std::optional<Error> {
        if (text == "none" || !database_type_of(text).empty()) return std::nullopt;
        if (auto error = check_service(text)) return error;
        inspect_nodes(session, Answers{.services = {text}}.units());
        // Setup will offer to install it.
        if (session.facts[0].units.at(0).running && !session.facts[1].units.at(0).installed) return std::nullopt;
        Warnings ignored;
        auto const usable = compare_units(session.facts, false, ignored);
        return usable ? std::nullopt : std::optional(Error{"cannot be used: " + usable.error()});
    };
    std::string const service =
        session.dialog.ask("systemd service that moves with the address, or 'none'", guess.empty() ? "none" : guess, validate);
    if (service != "none") answers.services = {service};
}

void ask_for_vote(Session& session) {
    Answers& answers = session.answers;
    if (!session.dialog.asks()) return;
    if (answers.vote() == ThirdVote::none) choose_vote(session);
    if (answers.vote() == ThirdVote::fence) ask_for_fence_devices(session);
    if (answers.vote() != ThirdVote::gateway || answers.services.empty() || !answers.shares_data.empty()) return;
    session.dialog.say(
        "Split brain can destroy data that both machines write to, such as a shared disk, a network share or a replicated "
        "database. "
        "With only a router, a service that has such data does not fail over when a machine is lost.");
    answers.shares_data = session.dialog.ask_yes_or_no("Does the service share data between the machines?") ? "yes" : "no";
}

}  // namespace clusterd::tool::setup
