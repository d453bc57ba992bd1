// The questions that setup asks on a terminal before it tests anything. See session.hpp.
#include "clusterd/features/databases/command/adoption_plan.hpp"
#include "clusterd/features/setup/command/session.hpp"

#include <fmt/format.h>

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
        std::string const password = dialog.ask_secret("Password of that device (Enter if there is none)");
        if (!password.empty()) answers.fence_secrets.push_back(node.name + ":password=" + password);
    }
}

void choose_vote(Session& session) {
    Answers& answers = session.answers;
    Dialog const& dialog = session.dialog;
    dialog.print("\n");
    dialog.say(
        "When the two machines lose contact, a third vote decides which machine runs the service. What does your site have?");
    dialog.say("A third Linux machine with the clusterd package. Split brain is prevented.", "  1  ");
    dialog.say("An empty shared disk of at least 8 MiB. Split brain is prevented.", "  2  ");
    dialog.say("An etcd cluster. Split brain is prevented.", "  3  ");
    dialog.say("A fence device, such as IPMI, for each machine. Split brain is prevented.", "  4  ");
    dialog.say("Only a router. WEAKER: both machines can run the service if both reach the router but not each other.", "  5  ");
    std::string const choice = dialog.ask("Third vote (1-5)", "", [](std::string const& text) -> std::optional<Error> {
        if (text.size() == 1 && text[0] >= '1' && text[0] <= '5') return std::nullopt;
        return Error{"is not a number from 1 to 5"};
    });
    if (choice == "1") answers.witness = dialog.ask("Host name or address of the third machine", "", check_host);
    if (choice == "2") answers.quorum_disk = dialog.ask("Path of the disk, such as /dev/disk/by-id/...", "", check_absolute_path);
    if (choice == "3") answers.etcd = dialog.ask("URLs of the etcd members, with spaces between them", "", check_etcd);
    if (choice == "4") answers.fence_agent = dialog.ask("Fence agent", "fence_ipmilan", check_fence_agent);
    if (choice == "5") answers.gateway = dialog.ask("Address of the router", session.facts[0].router, check_gateway);
}

}  // namespace

void ask_for_peer(Session& session) {
    if (session.answers.peer.empty())
        session.answers.peer = session.dialog.ask("Host name or address of the other machine", "", check_host);
}

void ask_for_service(Session& session) {
    Answers& answers = session.answers;
    if (!session.dialog.asks()) return;
    if (answers.address.empty())
        answers.address =
            session.dialog.ask("Virtual IP address (an unused address for clients)", "", [&](std::string const& text) {
                if (auto const parsed = parse_virtual_address(text); !parsed) return std::optional(parsed.failure());
                Plan trial;
                auto const placed = place_address(text, session.facts, trial);
                return placed ? std::nullopt : std::optional(Error{"cannot be used: " + placed.error()});
            });
    if (!answers.services.empty() || !answers.database.empty() || !answers.protect.empty()) return;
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
        session.dialog.ask("systemd service that moves with the address, or 'none'", proposed_service(session), validate);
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
