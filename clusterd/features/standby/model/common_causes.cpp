#include "clusterd/features/standby/model/common_causes.hpp"

#include "clusterd/core/model/names.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace clusterd {
namespace {

bool may_share_warning(procedures::UnprotectedState const& state) {
    return !state.command.empty() && state.remedy.empty() && !state.is_advice &&
           (state.is_part || !state.name.starts_with("setting:"));
}

std::string first_few_lacks(procedures::Texts names) {
    constexpr std::size_t most = 5;
    if (names.size() <= most + 1) return listed(names);
    std::size_t const rest = names.size() - most;
    names.resize(most);
    return fmt::format("{} and {} more", listed(names), rest);
}

}  // namespace

std::vector<StatesOfOneStep> by_next_step(std::vector<procedures::UnprotectedState> const& states) {
    std::vector<StatesOfOneStep> steps;
    for (procedures::UnprotectedState const& state : states) {
        auto const same = std::ranges::find_if(steps, [&state](StatesOfOneStep const& step) {
            return may_share_warning(state) && may_share_warning(step.front()) && step.front().group == state.group &&
                   step.front().command == state.command;
        });
        (same == steps.end() ? steps.emplace_back() : *same).push_back(state);
    }
    return steps;
}

std::string sentences_about(StatesOfOneStep const& states, std::string const& node, std::string const& peer) {
    procedures::Texts places, parts;
    for (procedures::UnprotectedState const& state : states)
        state.is_part ? parts.push_back(state.reason) : places.push_back(state.name);
    std::string const& group = states.front().group;
    std::string const kept =
        fmt::format("The group {} has state in {} on {}, which would not follow it.", group, first_few_lacks(places), node);
    std::string const lacking = fmt::format("On {}, the group {} would lack {}.", peer, group, first_few_lacks(parts));
    return parts.empty() ? kept : places.empty() ? lacking : kept + " " + lacking;
}

}  // namespace clusterd
