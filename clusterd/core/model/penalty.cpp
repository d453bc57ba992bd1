#include "clusterd/core/model/penalty.hpp"

#include "clusterd/core/model/companions.hpp"

namespace clusterd {

bool has_checks(Spec const& spec, GroupSpec const& group) {
    return any_companion(spec, group, [](GroupSpec const& member) { return !member.checks.empty(); });
}

std::vector<GroupCheckReport> const* check_results(GroupSpec const& group, Report const* report) {
    if (report == nullptr) return nullptr;
    auto const found = report->group_checks.find(group.name);
    return found != report->group_checks.end() && found->second.size() == group.checks.size() ? &found->second : nullptr;
}

Penalty penalty_of(Spec const& spec, GroupSpec const& group, Report const* report) {
    Penalty penalty;
    if (!has_checks(spec, group)) return penalty;
    GroupCheckReport const missing;
    for (GroupSpec const* member : companions_of(spec, group)) {
        auto const* const results = check_results(*member, report);
        for (std::size_t index = 0; index < member->checks.size(); ++index) {
            GroupCheckReport const& result = results != nullptr ? (*results)[index] : missing;
            int const weight = member->checks[index].weight;
            if (result.state == CheckState::failing && !result.settling) penalty.least += weight;
            if (result.state != CheckState::passing) penalty.most += weight;
            penalty.pending = penalty.pending || result.state == CheckState::pending;
        }
    }
    return penalty;
}

std::string failing_checks(Spec const& spec, GroupSpec const& group, Report const* report) {
    constexpr std::size_t longest = 200;  // The list is stored in the decision.
    std::string labels;
    for (GroupSpec const* member : companions_of(spec, group)) {
        auto const* const results = check_results(*member, report);
        for (std::size_t index = 0; results != nullptr && index < results->size() && labels.size() < longest; ++index)
            if ((*results)[index].state == CheckState::failing) labels += (labels.empty() ? "" : ",") + member->checks[index].label;
    }
    return labels;
}

}  // namespace clusterd
