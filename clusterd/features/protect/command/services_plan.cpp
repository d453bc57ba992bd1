#include "clusterd/features/protect/command/services_plan.hpp"

#include "clusterd/core/model/text.hpp"
#include "clusterd/features/protect/command/container_stages.hpp"
#include "clusterd/features/protect/command/peer_check.hpp"
#include "clusterd/features/protect/machine/mail_agent.hpp"
#include "clusterd/platform/machine/packages/vendors.hpp"
#include "clusterd/platform/os/unique_fd.hpp"
#include "clusterd/wire/actions/packages.hpp"
#include "config/text/values.hpp"

#include <fmt/format.h>

#include <fcntl.h>
#include <algorithm>

namespace clusterd::tool::protect {
namespace {

using procedures::falls_short;
using procedures::mail_entry;

procedures::PeerRequirements forwarder_requirements() {
    return {.packages = {{"msmtp", ""}}};
}

// The link in the network of the group's address is the one that the node would use anyway.
std::string source_address(NodeSpec const& node, std::string const& server) {
    auto const shared_letters = [&server](LinkSpec const& link) { return std::ranges::mismatch(link.address, server).in2; };
    return format_address(procedures::value_or_stop(parse_address(std::ranges::max(node.links, {}, shared_letters).address)));
}

class ServicesPlanner {
public:
    ServicesPlanner(Site const& site, ProtectOptions const& requested, Protection& protection)
        : site_(site), requested_(requested), protection_(protection), facts_(protection.facts), plan_(protection.plan) {}

    void run() {
        procedures::DescribeParts question{.names = {mail_entry, procedures::mail_kind_entry, procedures::forwarding_entry}};
        for (BystanderFacts const& each : facts_.bystanders) question.names.push_back(procedures::unit_prefix + each.unit);
        states_ = states_on_peer(site_.pair, question).value_or(PartStates());
        for (BystanderFacts const& each : facts_.bystanders) plan_bystander(each);
        if (!facts_.mail || states_[mail_entry].empty()) return;
        GroupSpec const* const group = group_of_mail(*facts_.mail, site_.active.spec);
        if (std::ranges::count(facts_.units, facts_.mail->unit, &UnitFacts::name) > 0)
            plan_forwarding(*facts_.mail);
        else if (group == nullptr)
            plan_own_agent(*facts_.mail);
    }

private:
    std::string const& peer() const { return site_.pair.nodes[1]->name; }
    bool is_left_out(std::string const& name) const { return std::ranges::count(requested_.without, name) > 0; }

    // The plan itself gives the other node cron and the container engine.
    bool is_provided(std::string const& unit) const {
        return (!plan_.cron_files.empty() && unit == machine::system_names().cron_unit) ||
               (!facts_.containers.empty() && matches_any({"docker.*", "containerd.*", "podman.*"}, unit));
    }

    void plan_bystander(BystanderFacts const& bystander) {
        std::string const& state = states_[procedures::unit_prefix + bystander.unit];
        if (state == procedures::running_state || is_provided(bystander.unit)) return (void)plan_.on_both.insert(bystander.unit);
        if (state.empty() || std::ranges::count(plan_.left, bystander.unit, &LeftBehind::name) > 0) return;
        if (bystander.use.empty() || is_left_out(bystander.unit)) return plan_.staying.push_back(bystander.unit);
        plan_.left.push_back(doubt_about(bystander.unit,
                                         fmt::format("{}, but it does not run on {}. Set it up there", bystander.use, peer()),
                                         fmt::format(", or add '--with {}' to move it with the group", bystander.unit)));
    }

    // Why the other node's mail must be set up by hand, or nothing.
    std::string obstacle_to_own_agent(MailFacts const& agent) {
        std::string const &state = states_[mail_entry], &kind = states_[procedures::mail_kind_entry];
        if (!kind.empty() && kind != agent.kind) return "it has another mail transfer agent, which this command does not remove";
        if (state != procedures::missing_state && state != procedures::stopped_state && state != procedures::local_route)
            return "its own settings are kept";
        return agent.obstacle.empty() ? "" : "this node's settings cannot be copied, as " + agent.obstacle;
    }

    void plan_own_agent(MailFacts const& agent) {
        std::string const& state = states_[mail_entry];
        if (state_of_mail(agent) == procedures::stopped_state) return;
        if (!falls_short(mail_entry, agent.route, state)) return (void)plan_.on_both.insert(agent.unit);
        std::string const obstacle = obstacle_to_own_agent(agent);
        if (obstacle.empty() && (!is_left_out(mail_entry) || arrives_anyway(agent))) {
            plan_.mail = MailPlan::own_agent;
            plan_.on_both.insert(agent.unit);
            plan_.packages.insert(agent.packages.begin(), agent.packages.end());
        } else if (facts_.sends_mail && !is_left_out(mail_entry)) {
            plan_.left.push_back(doubt_about(
                mail_entry,
                fmt::format("the application can send mail, which leaves this node {}. Set that up on {} too, because {}",
                            procedures::route_in_words(agent.route), peer(), obstacle)));
        } else {
            plan_.staying.push_back(agent.unit.empty() ? agent.name : agent.unit);
        }
    }

    // A package may depend on an agent, which must not be left with a queue that nothing delivers.
    bool arrives_anyway(MailFacts const& agent) const {
        procedures::PeerRequirements wanted;
        for (std::string const& name : plan_.packages) wanted.packages.push_back({name, ""});
        Texts installed;
        site_.pair.attempt([&] { installed = site_.pair.nodes[1]->perform(procedures::PreviewRequirements{wanted}).installed; });
        return std::ranges::any_of(installed, [&agent](std::string const& name) {
            return name == agent.package || matches_any({"postfix", "exim4-daemon-*"}, name);
        });
    }

    std::string obstacle_to_forwarding(MailFacts const& agent) const {
        if (machine::distribution_family() != layouts::Family::debian || agent.is_fixed) return "its settings are not Debian's";
        std::string const address = protection_.address.substr(0, protection_.address.find('/'));
        auto const& listeners = std::ranges::find(facts_.units, agent.unit, &UnitFacts::name)->listeners;
        if (address.empty() || std::ranges::none_of(listeners, [&address](auto const& each) {
                return each.second == 25 && (each.first.empty() || each.first == "0.0.0.0" || each.first == address);
            }))
            return "it does not listen on the group's address";
        for (auto const& node : site_.pair.nodes)
            if (site_.pair.attempt([&] { node->perform(procedures::PreviewRequirements{forwarder_requirements()}); }))
                return fmt::format("{} cannot install msmtp", node->name);
        return {};
    }

    void plan_forwarding(MailFacts const& agent) {
        if ((agent.forwards && states_[procedures::forwarding_entry] == procedures::running_state) || is_left_out(mail_entry))
            return;
        if (std::string const obstacle = obstacle_to_forwarding(agent); !obstacle.empty())
            return plan_.notes.push_back(fmt::format(
                "The standby cannot hand its own mail, such as cron's, to {}, because {}. Correct that, and repeat the command.",
                agent.name, obstacle));
        plan_.mail = MailPlan::forwarding;
        std::string const address = protection_.address.substr(0, protection_.address.find('/'));
        for (NodeSpec const& node : site_.active.spec.nodes) plan_.mail_sources[node.name] = source_address(node, address);
    }

    Site const& site_;
    ProtectOptions const& requested_;
    Protection& protection_;
    Facts const& facts_;
    Plan& plan_;
    PartStates states_;
};

void give_own_agent(procedures::MachinePair& pair, Protection const& protection) {
    machine::PackageFolder const folder;
    std::string const path = procedures::value_or_stop(folder.path()) + "/mail.tar";
    run_mail_script({"pack", path});
    UniqueFd const archive(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
    send_archive(*pair.nodes[1], archive.get());
    // A container reaches its machine through a bridge.
    pair.nodes[1]->perform(procedures::AdoptMailSettings{.keeps_reach = !protection.facts.containers.empty()});
}

void forward_standby_mail(procedures::MachinePair& pair, Protection const& protection) {
    Texts permit{"permit"};
    for (auto const& [node, address] : protection.plan.mail_sources) permit.push_back(address);
    run_mail_script(permit);
    for (auto const& node : pair.nodes) {
        node->perform(procedures::ProvisionPeer{forwarder_requirements()});
        node->perform(procedures::ForwardMail{protection.address.substr(0, protection.address.find('/')),
                                              protection.plan.mail_sources.at(node->name)});
    }
}

}  // namespace

void plan_services(Site const& site, ProtectOptions const& requested, Protection& protection) {
    ServicesPlanner(site, requested, protection).run();
}

void set_up_mail(procedures::MachinePair& pair, Protection const& protection) {
    if (protection.plan.mail == MailPlan::none) return;
    pair.say("Setting up the mail of " + pair.nodes[1]->name);
    protection.plan.mail == MailPlan::own_agent ? give_own_agent(pair, protection) : forward_standby_mail(pair, protection);
}

}  // namespace clusterd::tool::protect
