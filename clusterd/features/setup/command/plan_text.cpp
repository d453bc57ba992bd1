// Describes a plan to the user. See plan_output.hpp.
#include "clusterd/diagnosis/failover_verdict.hpp"
#include "clusterd/features/setup/command/plan_output.hpp"

#include <fmt/format.h>

namespace clusterd::tool::setup {
namespace {

std::string group_description(Plan const& plan) {
    std::string text =
        fmt::format("{}: {}/{} on {}", plan.group, format_address(plan.address.address), plan.address.length, plan.interfaces[0]);
    if (plan.interfaces[0] != plan.interfaces[1]) text += fmt::format(" ({} on {})", plan.interfaces[1], plan.nodes[1]);
    if (!plan.database.empty()) text += ", and " + plan.database + " with a replica";
    for (std::string const& unit : plan.units) {
        text += ", " + unit;
        if (unit == plan.units.front() && plan.port != 0) text += fmt::format(" (checked on port {})", plan.port);
    }
    return text;
}

}  // namespace

std::string promise_of(Plan const& plan) {
    FailoverDesign design{.vote = plan.vote, .has_data = plan.shares_data};
    if (!plan.database.empty()) design.add_database(plan.database);
    std::string const verdict = verdict_sentences(planned_verdict(design));
    if (plan.vote == ThirdVote::fence)
        return verdict +
               " The group never runs on both nodes. A node takes over only after a fence device has powered off the other node. "
               "The standby first waits for as long as a fencing may take (--fence-timeout). If "
               "a device loses power together with its node, the takeover waits for 'clusterctl fence confirm'.";
    if (plan.vote != ThirdVote::gateway) return verdict + " The group never runs on both nodes.";
    if (design.has_data) return "WEAKER: " + verdict + " The group still moves if its service fails, or when you move it.";
    return "WEAKER: " + verdict +
           " The group can run on both nodes if both reach the gateway and not each other. One owner remains when the nodes meet "
           "again.";
}

std::vector<PlanRow> describe_plan(Plan const& plan) {
    std::vector<PlanRow> rows{{"Cluster", fmt::format("{}, with the nodes {} and {}", plan.cluster, plan.nodes[0], plan.nodes[1])}};
    for (PlannedLink const& link : plan.links)
        rows.push_back(
            {"Link", fmt::format("{} ({}) to {} ({}){}", link.ends[0].address, link.ends[0].interface, link.ends[1].address,
                                 link.ends[1].interface, link.is_private ? ", private: replication is not encrypted there" : "")});
    rows.push_back({"Group", group_description(plan)});
    for (FilesSpec const& files : plan.copy.sets)
        rows.push_back({"Files", files.path + (files.validate.empty() ? "" : ", tested with " + files.validate)});
    std::string const permit = "a permit of " + format_duration(plan.timing.permit);
    rows.push_back(
        {"Timing", plan.timing.profile.empty() ? permit : fmt::format("profile {}, with {}", plan.timing.profile, permit)});
    rows.push_back({"Third vote", vote_description(plan)});
    rows.push_back({"Promise", promise_of(plan)});
    if (plan.finish_connections != Duration{0})
        rows.push_back(
            {"Moves",
             fmt::format("Open connections get {} to finish after a planned move. That is the one exception: the old "
                         "node's server runs until then, without the address. To forbid that, add '--finish-connections 0s'.",
                         format_duration(plan.finish_connections))});
    return rows;
}

std::vector<std::string> units_to_release(MachineFacts const& machine) {
    std::vector<std::string> units;
    for (UnitFacts const& unit : machine.units) units.insert(units.end(), unit.triggers.begin(), unit.triggers.end());
    for (UnitFacts const& unit : machine.units) units.push_back(unit.name);
    return units;
}

std::string vote_description(Plan const& plan) {
    switch (plan.vote) {
        case ThirdVote::disk:
            return "the quorum disk " + plan.vote_target;
        case ThirdVote::witness:
            return "the witness " + plan.vote_target;
        case ThirdVote::etcd:
            return "etcd at " + plan.vote_target;
        case ThirdVote::fence:
            return "a fence device for each node, through " + plan.vote_target;
        case ThirdVote::gateway:
        case ThirdVote::none:
            break;
    }
    return "the gateway " + plan.vote_target;
}

}  // namespace clusterd::tool::setup
