#include "clusterd/features/data/duty/damage_watch.hpp"

#include "clusterd/core/model/cause.hpp"
#include "clusterd/core/model/names.hpp"
#include "clusterd/core/node/node.hpp"
#include "clusterd/features/update/duty/operation_driver.hpp"
#include "config/attributes.hpp"

#include <fmt/format.h>

#include <set>

namespace clusterd {
namespace {

constexpr Duration longest_wait_for_offline = std::chrono::seconds(10);

}  // namespace

void DamageWatch::intercept(EventOffer& offer) {
    auto const* const changed = std::get_if<event::ResourceChanged>(&offer.event());
    if (changed == nullptr || !changed->needs_repair || changed->state != ResourceState::failed || changed->action == 0) return;
    if (find_by_name(context_.node.spec(), changed->resource).resource == nullptr) return;
    failed_[changed->resource] = offer.withhold(longest_wait_for_offline);
    take_offline(changed->resource);
}

void DamageWatch::take_offline(std::string const& resource) {
    Command const command{.id = "damage-" + ops::random_id() + ops::random_id(),
                          .verb = Verb::offline,
                          .target = resource,
                          .to = {},
                          .user = "clusterd",
                          .reason = "the filesystem needs a repair"};
    context_.order(event::CommandGiven{command});
}

void DamageWatch::follow() {
    std::erase_if(failed_, [this](auto const& each) { return !each.second.is_pending() && !is_held_offline(each.first); });
    for (auto const& [resource, failure] : failed_)
        if (is_held_offline(resource)) failure.release();
}

bool DamageWatch::is_held_offline(std::string const& resource) const {
    GroupSpec const* const group = find_by_name(context_.node.spec(), resource).group;
    DecisionPtr const decision = context_.node.decision();
    return group != nullptr && decision && decision->groups.contains(group->name) &&
           decision->groups.at(group->name).held_offline.contains(resource);
}

std::vector<Finding> DamageWatch::findings(std::vector<FilesystemSpace> const& measured) const {
    std::set<std::string> damaged;
    for (auto const& each : failed_) damaged.insert(each.first);
    for (FilesystemSpace const& each : measured)
        if (each.has_errors) damaged.insert(each.resource);
    std::vector<Finding> all;
    for (std::string const& name : damaged) {
        Found const found = find_by_name(context_.node.spec(), name);
        if (found.resource == nullptr) continue;
        bool const is_down = is_held_offline(name);
        all.push_back({.cause = Cause::filesystem_damaged,
                       .message = fmt::format("The filesystem {} {}.", name,
                                              is_down ? "is damaged, and stays offline until it is repaired"
                                                      : "has recorded errors, so it may not mount again on either node"),
                       .group = found.group->name,
                       .resource = name,
                       .hinders = other(context_.self),
                       .definite = Attributes(found.resource->attributes).text("fsck") != "never"});
        std::string const& node = name_of(context_.node.spec(), context_.self);
        all.back().advise(
            advice_from("{} on {}: {}", {is_down ? "Run" : "Make a backup. When its services may stop, run", node,
                                         ctl_step("repair " + name, is_down ? First::nothing : First::choice, node)}));
    }
    return all;
}

}  // namespace clusterd
