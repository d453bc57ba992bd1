#include "clusterd/features/standby/model/suspect_packages.hpp"

#include "clusterd/core/model/cause.hpp"
#include "clusterd/core/placement/group_cause.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

namespace clusterd::machine {
namespace {

constexpr Duration oldest_suspect_upgrade = std::chrono::hours(7 * 24);
constexpr std::size_t most_named_suspects = 4;

// A survey lists a library only once, even if several groups use it.
std::optional<std::int64_t> time_of_installation(Survey const& survey, std::string const& package, std::string const& group) {
    auto const found = std::ranges::find_if(survey.facts, [&](Fact const& each) {
        return each.kind == FactKind::package && each.name == package && (each.group == group || each.paired);
    });
    return found == survey.facts.end() ? std::nullopt : found->installed_ms;
}

}  // namespace

bool has_failed_on(GroupDecision const& placed, std::string const& node) {
    using enum GroupCause::Kind;
    GroupCause const cause = decode_cause(placed.cause);
    return cause.node == node &&
           (cause.kind == resource_failed || cause.kind == resource_failed_counted || cause.kind == checks_fail);
}

std::optional<Finding> warn_of_suspect_packages(GroupFailure const& failure, Survey const& failed, Survey const& serving,
                                                Comparison& comparison) {
    std::string const& there = comparison.nodes[at(failure.node)];
    std::string const& owner = comparison.nodes[at(other(failure.node))];
    std::vector<std::string> suspects;
    for (Difference& each : comparison.differences) {
        if (each.kind != FactKind::package || each.acknowledged) continue;
        auto const upgraded = time_of_installation(failed, each.name, failure.group);
        auto const kept = time_of_installation(serving, each.name, failure.group);
        if (!upgraded || !kept || *upgraded <= *kept) continue;
        if (*upgraded > failure.wall_ms || *upgraded < failure.wall_ms - to_ms(oldest_suspect_upgrade)) continue;
        std::string const &bad = each.values[at(failure.node)], &good = each.values[at(other(failure.node))];
        suspects.push_back(fmt::format("{} {} (instead of {})", each.name, bad, good));
        each.next = fmt::format("{} failed on {} with version {}. Do not install it on {} until you know the cause.", failure.group,
                                there, bad, owner);
    }
    if (suspects.empty()) return std::nullopt;
    if (std::size_t const all = suspects.size(); all > most_named_suspects) {
        suspects.resize(most_named_suspects - 1);
        suspects.push_back(fmt::format("and {} more packages", all - suspects.size()));
    }
    return advised(
        {.cause = Cause::machines_differ,
         .message = fmt::format("{} failed on {} after that node got {}.", failure.group, there, fmt::join(suspects, ", ")),
         .group = failure.group},
        fmt::format("Do not repeat that upgrade on {0} until you know the cause. Correct the fault on {1}, or return {1} to the "
                    "versions of {0}. '",
                    owner, there) +
            ctl_step("compare") + "' shows the details, and can acknowledge a harmless difference.");
}

}  // namespace clusterd::machine
