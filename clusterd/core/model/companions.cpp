#include "clusterd/core/model/companions.hpp"

#include <algorithm>

namespace clusterd {

void link_companions(Spec& spec) {
    std::multimap<std::string_view, std::size_t> followers;
    for (std::size_t place = 0; place < spec.groups.size(); ++place) {
        spec.groups[place].companions = {};
        if (!spec.groups[place].with.empty()) followers.emplace(spec.groups[place].with, place);
    }
    for (std::size_t anchor = 0; anchor < spec.groups.size(); ++anchor) {
        if (!spec.groups[anchor].with.empty()) continue;
        std::vector<std::size_t> places{anchor};
        for (std::size_t next = 0; next < places.size(); ++next) {
            auto const [first, last] = followers.equal_range(spec.groups[places[next]].name);
            for (auto follower = first; follower != last; ++follower) places.push_back(follower->second);
            followers.erase(first, last);
        }
        if (places.size() == 1) continue;
        auto const shared = std::make_shared<std::vector<std::size_t> const>(std::move(places));
        for (std::size_t const place : *shared) spec.groups[place].companions.places = shared;
    }
}

std::vector<GroupSpec const*> companions_of(Spec const& spec, GroupSpec const& group) {
    if (!group.companions.places) return {&group};
    std::vector<GroupSpec const*> all;
    for (std::size_t const place : *group.companions.places) all.push_back(&spec.groups[place]);
    return all;
}

GroupSpec const& anchor_of(Spec const& spec, GroupSpec const& group) {
    return group.companions.places ? spec.groups[group.companions.places->front()] : group;
}

}  // namespace clusterd
