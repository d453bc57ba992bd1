#include "clusterd/features/update/model/update_result.hpp"

#include "clusterd/core/model/names.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

namespace clusterd::ops {
namespace {

struct UpdateRemains {
    std::vector<std::string> facts, advice;

    void add(std::string fact, std::string const& next) {
        facts.push_back(std::move(fact));
        if (std::ranges::count(advice, next) == 0) advice.push_back(next);
    }
};

void add_remains_of_node(UpdateRemains& remains, Operation const& update, NodeCheck const& check) {
    std::string const reboot = "To reboot one node at a time, run 'clusterctl update --reboot always'.";
    if (!check.kept_back.empty())
        remains.add(fmt::format("Kept back on {}: {}", check.node, first_items(check.kept_back)),
                    "A later update installs phased and untried versions. For other packages, check their holds and dependencies.");
    if (!check.different.empty())
        remains.add(
            fmt::format("The versions on {} and {} differ: {}", first_node_of(update), check.node, first_items(check.different)),
            "If the versions still differ after another update, compare the nodes' repositories and pins.");
    if (!check.replaced.empty())
        remains.add(fmt::format("Processes on {} still run replaced code: {}", check.node, first_items(check.replaced)), reboot);
    if (check.needs_reboot) remains.add(fmt::format("Node {} still needs a reboot", check.node), reboot);
}

UpdateRemains remains_of(Operation const& update, View const& view) {
    UpdateRemains remains;
    auto const checks = update.checks.value_or(std::vector<NodeCheck>());
    for (NodeCheck const& check : checks) add_remains_of_node(remains, update, check);
    if (checks.size() < view.status.nodes.size())
        remains.add("The nodes were not compared, because an older clusterd did a part of the update",
                    "Once both nodes have this version, run 'clusterctl update' again to check them.");
    if (std::string const failure = failure_since(view, update.started_ms); !failure.empty())
        remains.add("During the update, " + failure, "See 'clusterctl events'.");
    return remains;
}

}  // namespace

void keep_node_check(Operation& update, std::string const& node, TaskResult const& result) {
    if (!result.check) return;
    if (!update.checks) update.checks.emplace();
    std::erase_if(*update.checks, [&node](NodeCheck const& check) { return check.node == node; });
    update.checks->emplace_back(*result.check).node = node;
    if (node == first_node_of(update)) update.tried_versions = result.versions;
}

bool is_up_to_date(NodeCheck const& check) {
    return check.kept_back.empty() && check.different.empty() && check.replaced.empty() && !check.needs_reboot;
}

std::string first_items(std::vector<std::string> const& items) {
    auto const shown = std::min<std::ptrdiff_t>(std::ssize(items), 10);
    return fmt::format("{}{}", fmt::join(items.begin(), items.begin() + shown, ", "),
                       shown < std::ssize(items) ? fmt::format(" and {} more", std::ssize(items) - shown) : "");
}

std::string failure_since(View const& view, std::int64_t wall_ms) {
    for (GroupStatus const& group : view.status.groups)
        for (ResourceStatus const& resource : group.resources) {
            if (resource.restarts_until.empty()) continue;
            Duration const window = find_by_name(view.spec, resource.name).resource->restart.period;
            if (resource.restarts_until.back() - to_ms(window) < wall_ms) continue;
            return fmt::format("{} failed on {} and was restarted{}", resource.name, view.owner_of(group.name),
                               resource.last_failure.empty() ? "" : " (" + resource.last_failure + ")");
        }
    return {};
}

std::string update_summary(Operation const& update, View const& view) {
    std::vector<std::string> const facts = remains_of(update, view).facts;
    std::string text = facts.empty() ? "both nodes are up to date" : "nothing was installed";
    if (!update.updated.empty())
        text = fmt::format("{} {} updated", fmt::join(update.updated, " and "), update.updated.size() == 1 ? "was" : "were");
    if (update.migrated)
        text = fmt::format("the applications in {} were updated with their data{}", listed(*update.migrated),
                           update.updated.empty() ? "" : ", and then " + text);
    return facts.empty() ? text : fmt::format("{}. {}", text, fmt::join(facts, ". "));
}

std::string update_advice(Operation const& update, View const& view) {
    return fmt::format("{}", fmt::join(remains_of(update, view).advice, " "));
}

}  // namespace clusterd::ops
