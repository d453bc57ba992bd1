// The part of failover_verdict.hpp that follows from the configuration, and the verdict's words.
#include "clusterd/diagnosis/failover_verdict.hpp"

#include "clusterd/core/model/causes.hpp"
#include "clusterd/core/model/names.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cctype>

namespace clusterd {
namespace {

// The diagnosis mentions `quorum force` when a node is lost, and only if that command is safe.
constexpr char const* advice_without_vote = "For an automatic failover, add a witness with 'clusterctl witness connect HOST'.";

Duration lag_of_other_copy(ResourceSpec const& resource) {
    bool const is_early = resource.traits.acknowledges_early || resource.replication.mode == ReplicationMode::async;
    return resource.traits.copied || (resource.traits.replicated && is_early) ? resource.replication.max_loss : Duration{0};
}

}  // namespace

void FailoverDesign::add_data(Duration lag) {
    has_data = true;
    if (loss == failover_loss::unknown) return;
    max_loss_ms = std::max(max_loss_ms, to_ms(lag));
    loss = max_loss_ms == 0 ? failover_loss::nothing : failover_loss::recent_writes;
}

void FailoverDesign::add_database(std::string_view type) {
    add_data(type.starts_with("redis") || type.starts_with("valkey") ? ReplicationSpec{}.max_loss : Duration{0});
}

FailoverDesign failover_design(ThirdVote vote, GroupSpec const& group) {
    FailoverDesign design{.vote = vote,
                          .has_data = uses_shared_data(group),
                          .has_address = std::ranges::any_of(group.resources, is_probed_address),
                          .has_standby = group.possible[0] && group.possible[1]};
    if (std::ranges::any_of(group.resources, &ResourceTraits::agent_replicates, &ResourceSpec::traits))
        design.loss = failover_loss::unknown;
    for (ResourceSpec const& resource : group.resources)
        if (resource.traits.uses_block_device() || resource.traits.copied || resource.traits.replicated)
            design.add_data(lag_of_other_copy(resource));
    if (design.has_data && design.loss == failover_loss::no_data) design.loss = failover_loss::unknown;
    return design;
}

FailoverVerdict planned_verdict(FailoverDesign const& design) {
    auto const verdict = [&design](char const* answer, std::string const& code, std::string const& reason, char const* next) {
        return FailoverVerdict{answer, "", design.loss, design.max_loss_ms, code, reason, next};
    };
    if (!design.has_standby)
        return verdict(failover_answer::no, "single-node", "The configuration allows the group on only one node.",
                       "To allow both nodes, run 'clusterctl edit'.");
    if (design.vote == ThirdVote::none)
        return verdict(failover_answer::manual, "no-third-vote", "The pair has no third vote, so no node may run alone.",
                       advice_without_vote);
    if (design.vote == ThirdVote::gateway && (design.has_data || !design.has_address))
        return verdict(failover_answer::manual, "gateway-vote",
                       design.has_data ? "The third vote is a router, which cannot prove that a lost node has stopped writing data."
                                       : "The third vote is a router, which needs an IP address in the group to test a lost node.",
                       advice_without_vote);
    if (!design.unready.empty())
        return verdict(failover_answer::at_risk, std::string(cause_info(Cause::standby_not_ready).code),
                       fmt::format("A node is not ready to start {}.", listed(design.unready)), "");
    if (design.has_open_risks)
        return verdict(failover_answer::at_risk, std::string(cause_info(Cause::state_unprotected).code),
                       "Parts of the application would not follow the group.", "");
    if (!design.unasked.empty())
        return verdict(failover_answer::unchecked, "", fmt::format("The check on {} has no result.", listed(design.unasked)),
                       "After the change, run 'clusterctl check-standby'.");
    return verdict(failover_answer::automatic, "", "", "");
}

std::string_view verdict_label(FailoverVerdict const& verdict) {
    if (verdict.answer == failover_answer::automatic) return "fails over automatically";
    if (verdict.answer == failover_answer::at_risk) return "failover at risk";
    if (verdict.answer == failover_answer::unchecked) return "not checked yet";
    if (verdict.answer == failover_answer::manual) return "manual failover only";
    if (verdict.answer == failover_answer::no) return "cannot fail over";
    return verdict.answer == failover_answer::offline ? "set to offline" : "not known";
}

bool loss_applies(FailoverVerdict const& verdict) {
    return !verdict.answer.empty() && verdict.answer != failover_answer::no && verdict.answer != failover_answer::offline;
}

std::string loss_text(FailoverVerdict const& verdict) {
    if (verdict.loss == failover_loss::no_data) return "no managed data";
    if (verdict.loss == failover_loss::nothing) return "no flushed write";
    if (verdict.loss == failover_loss::unprotected_state) return "unprotected state";
    if (verdict.loss != failover_loss::recent_writes) return "an unknown amount";
    return fmt::format("at most {:g} s of writes", static_cast<double>(verdict.max_loss_ms) / 1000);
}

std::string verdict_sentences(FailoverVerdict const& verdict) {
    std::string text = fmt::format("{}.", verdict_label(verdict));
    text.front() = static_cast<char>(std::toupper(static_cast<unsigned char>(text.front())));
    if (!verdict.reason.empty()) text += " " + verdict.reason;
    if (loss_applies(verdict) && verdict.loss == failover_loss::unknown)
        text += " clusterd cannot tell which writes a failover loses.";
    else if (loss_applies(verdict) && verdict.loss != failover_loss::no_data)
        text += fmt::format(" A failover loses {}.", loss_text(verdict));
    if (loss_applies(verdict) && !verdict.left_out.empty()) text += fmt::format(" You have left out {}.", listed(verdict.left_out));
    return verdict.next.empty() ? text : text + " " + verdict.next;
}

}  // namespace clusterd
