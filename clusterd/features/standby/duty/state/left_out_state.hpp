// The state that an administrator has left out of a group. It causes no warning, but a failover loses it, so the verdict needs it.
// Only the group's owner can see such state, and it tells the other node.
#pragma once

#include "clusterd/duties/duty.hpp"
#include "clusterd/wire/application_state.hpp"

namespace clusterd {

class LeftOutState {
public:
    explicit LeftOutState(DutyPost& post) : post_(post) {}

    void replace_own(std::vector<procedures::SeenWrite> found) {
        if (std::string const message = procedures::pack(found); message != procedures::pack(own_)) post_.tell_peer(message);
        own_ = std::move(found);
    }

    void peer_connected() {
        peers_.clear();
        if (!own_.empty()) post_.tell_peer(procedures::pack(own_));
    }

    // False if the message is of another kind.
    bool take_from_peer(std::string_view message) try {
        peers_ = procedures::unpack<std::vector<procedures::SeenWrite>>(message);
        return true;
    } catch (procedures::Stop const&) {
        return false;
    }

    void add_to(Status& status) const {
        for (GroupStatus& group : status.groups)
            for (procedures::SeenWrite const& each : group.owner == status.self ? own_ : peers_)
                if (each.group == group.name) group.left_out.push_back(each.path);
    }

private:
    DutyPost& post_;
    std::vector<procedures::SeenWrite> own_, peers_;
};

}  // namespace clusterd
