// See probation.hpp.
#include "clusterd/core/model/probation.hpp"

#include "clusterd/core/model/change.hpp"
#include "clusterd/core/model/companions.hpp"

#include <algorithm>

namespace clusterd {
namespace {

class ProbationLists {
public:
    ProbationLists(Config const& next, Decision& decision)
        : after_(next.spec),
          decision_(decision),
          changed_(other_groups(decision.config->spec, next.spec)),
          rolls_back_(decision.unconfirmed.until_wall_ms != 0 && next.xml == decision.unconfirmed.previous_xml) {
        for (auto const& [name, group] : decision.groups) listed_.insert(group.on_probation.begin(), group.on_probation.end());
    }

    void update() {
        find_unproven();
        forget_outdated_entries();
        std::size_t total = 0;
        for (auto const& [name, group] : decision_.groups) total += group.on_probation.size();
        for (auto const& [name, group] : changed_.is) {
            GroupDecision* const list = list_for(*group);
            if (list == nullptr) continue;
            for (std::string const& resource : dispensable_in(*group))
                if (++total <= after_.most_on_probation) list->on_probation.insert(resource);
        }
    }

private:
    // A resource that is only renamed, or that a rollback brings back, is not new.
    void find_unproven() {
        was_ = resources_by_name(changed_.was);
        is_ = resources_by_name(changed_.is);
        std::set<std::pair<std::string, AttributeMap::Map>> removed;
        for (auto const& [name, found] : was_)
            if (!is_.empty() && !is_.contains(name) && !listed_.contains(found.resource->name))
                removed.emplace(found.resource->type, found.resource->attributes);
        for (auto const& [name, found] : is_) {
            ResourceSpec const& resource = *found.resource;
            bool const is_known = rolls_back_ || was_.contains(name);
            bool const is_renamed = !removed.empty() && removed.contains({resource.type, resource.attributes});
            if (is_known ? listed_.contains(resource.name) : !is_renamed) unproven_.insert(name);
        }
    }

    // A resource that is being removed keeps its entry until the next change, which may be the rollback.
    void forget_outdated_entries() {
        if (listed_.empty()) return;
        ResourcesByName const active = resources_by_name(decision_.config->spec, listed_);
        for (auto& [name, group] : decision_.groups)
            std::erase_if(group.on_probation,
                          [&](std::string const& each) { return is_.contains(each) || !active.contains(each); });
    }

    bool has_proven_resource(GroupSpec const& group) const {
        return std::ranges::any_of(group.resources, [this](ResourceSpec const& each) { return !unproven_.contains(each.name); });
    }

    // Null if a failover of the group would disturb nothing. A group that is not placed yet uses the list of a companion.
    GroupDecision* list_for(GroupSpec const& group) {
        auto const own = decision_.groups.find(group.name);
        bool const has_entries =
            std::ranges::any_of(group.resources, [this](auto const& each) { return listed_.contains(each.name); });
        for (GroupSpec const* member : companions_of(after_, group)) {
            auto const placed = decision_.groups.find(member->name);
            if (placed == decision_.groups.end() || !has_proven_resource(*member)) continue;
            if (placed->second.wanted_online || has_entries) return &(own == decision_.groups.end() ? placed : own)->second;
        }
        return nullptr;
    }

    // If a proven resource cannot run without a new one, staying on the node would be an outage that a failover might end.
    std::set<std::string> dispensable_in(GroupSpec const& group) const {
        std::set<std::string> names;
        for (ResourceSpec const& resource : group.resources)
            if (unproven_.contains(resource.name)) names.insert(resource.name);
        std::set<std::string> const stopped = with_dependents(group, names);
        for (ResourceSpec const& resource : group.resources) {
            if (names.empty() || !resource.affects_group || unproven_.contains(resource.name)) continue;
            if (!stopped.contains(resource.name)) continue;
            for (std::string const& needed : with_dependencies(group, resource.name)) names.erase(needed);
        }
        return names;
    }

    Spec const& after_;
    Decision& decision_;
    OtherGroups changed_;
    bool rolls_back_;
    std::set<std::string> listed_;  // Before the change.
    ResourcesByName was_, is_;      // These and `unproven_` cover only the groups that change.
    std::set<std::string_view> unproven_;
};

}  // namespace

void begin_probations(Config const& next, Decision& decision) {
    ProbationLists(next, decision).update();
}

void take_probations_from_companions(Spec const& spec, GroupSpec const& group, Decision& decision) {
    for (GroupSpec const* companion : companions_of(spec, group)) {
        auto const from = decision.groups.find(companion->name);
        if (companion == &group || from == decision.groups.end()) continue;
        for (ResourceSpec const& resource : group.resources)
            decision.groups.at(group.name).on_probation.insert(from->second.on_probation.extract(resource.name));
    }
}

std::vector<std::string> passed_probations(GroupSpec const& group, GroupDecision const& decided, Report const& of_owner) {
    std::vector<std::string> passed;
    for (ResourceSpec const& resource : group.resources) {
        if (!decided.on_probation.contains(resource.name)) continue;
        auto const found = of_owner.resources.find(resource.name);
        if (found == of_owner.resources.end() || found->second.state == ResourceState::unknown) continue;
        if (found->second.probation == Probation::none) passed.push_back(resource.name);
    }
    return passed;
}

}  // namespace clusterd
