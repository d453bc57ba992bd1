// The state that an administrator has left out of a group. It causes no warning, but a failover loses it, so the verdict needs it.
// Only a survey on the group's owner can see such state. Both nodes keep its result until the next survey, so that the verdict does
// not improve for a moment after a move or a daemon's restart.
#pragma once

#include "clusterd/duties/duty.hpp"
#include "clusterd/wire/application_state.hpp"

#include <algorithm>
#include <map>
#include <utility>

namespace clusterd {

class LeftOutState {
public:
    explicit LeftOutState(DutyPost& post) : post_(post) {}

    // This node's groups or the configuration have changed.
    void await_survey() { surveyed_.clear(); }

    void take_survey(procedures::Texts const& groups, std::vector<procedures::SeenWrite> const& found) {
        auto const before = known_;
        for (std::string const& group : groups) known_[group].clear();
        for (procedures::SeenWrite const& each : found) known_[each.group].push_back(each.path);
        if (std::exchange(surveyed_, groups) != groups || known_ != before) tell_peer();
    }

    void peer_connected() { tell_peer(); }

    // False if the message is of another kind.
    bool take_from_peer(std::string_view message) try {
        for (procedures::LeftOutOfGroup& each : procedures::unpack<std::vector<procedures::LeftOutOfGroup>>(message))
            if (std::ranges::count(surveyed_, each.group) == 0) known_[each.group] = std::move(each.names);
        return true;
    } catch (procedures::Stop const&) {
        return false;
    }

    procedures::Texts of(std::string const& group) const { return known_.contains(group) ? known_.at(group) : procedures::Texts(); }

private:
    void tell_peer() {
        std::vector<procedures::LeftOutOfGroup> all;
        for (auto const& [group, names] : known_) all.push_back({group, names});
        if (!all.empty()) post_.tell_peer(procedures::pack(all));
    }

    DutyPost& post_;
    std::map<std::string, procedures::Texts> known_;  // By group.
    procedures::Texts surveyed_;                      // The peer cannot know more about these groups.
};

}  // namespace clusterd
