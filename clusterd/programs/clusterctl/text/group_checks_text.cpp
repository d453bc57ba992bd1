#include "clusterd/programs/clusterctl/text/group_checks_text.hpp"

#include "clusterd/wire/check_state.hpp"

#include <fmt/format.h>

namespace clusterd::tool {
namespace {

Table::Cell group_check_cell(std::optional<GroupCheckReport> const& result) {
    if (!result) return {"-", Tone::faint};
    if (result->settling) return {"settling", Tone::faint};
    Tone const tone = result->state == CheckState::passing   ? Tone::good
                      : result->state == CheckState::failing ? Tone::bad
                                                             : Tone::warn;
    return {std::string(spell(result->state)), tone};
}

}  // namespace

std::string group_checks_text(Status const& status, std::vector<GroupStatus> const& groups, Paint const& paint) {
    Table table;
    table.add({{"GROUP", Tone::faint},
               {"CHECK", Tone::faint},
               {"WEIGHT", Tone::faint},
               {"ON " + status.nodes[0].name, Tone::faint},
               {"ON " + status.nodes[1].name, Tone::faint}});
    bool any = false;
    for (GroupStatus const& group : groups) {
        for (GroupCheckStatus const& check : group.checks) {
            table.add({{group.name},
                       {check.label},
                       {std::to_string(check.weight)},
                       group_check_cell(check.nodes[0]),
                       group_check_cell(check.nodes[1])});
            any = true;
        }
    }
    return any ? "\n" + table.text(paint) : "";
}

std::vector<std::string> failing_check_texts(Status const& status, GroupStatus const& group, NodeIndex node) {
    std::vector<std::string> texts;
    for (GroupCheckStatus const& check : group.checks) {
        auto const& result = check.nodes[at(node)];
        if (!result || result->settling || result->state != CheckState::failing) continue;
        texts.push_back(fmt::format("check {} of group {} is failing on {}: {}", check.label, group.name,
                                    status.nodes[at(node)].name, result->message));
    }
    return texts;
}

}  // namespace clusterd::tool
