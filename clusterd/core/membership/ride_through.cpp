// The rules of membership that let an owner outlast the loss of the third vote (protocol.md, "The last node" and "Freezing").
#include "clusterd/core/membership/membership.hpp"
#include "clusterd/core/model/catalogue.hpp"

#include <algorithm>

namespace clusterd {

// Only an operator's force lets the peer decide without the last node. A mere claim is from before the peer lost its vote.
void Membership::follow_later_decisions(Now now, Effects& out) {
    if (!is_last_node() || role_ == Role::joined || forced_) return;
    bool const disk_has_later = disk_.id() == around.watched_disk && disk_.peer_slot().newest > around.newest;
    if (!disk_has_later && (peer().newest <= around.newest || peer_is_of_another_cluster())) return;
    had_quorum_ = false;
    if (role_ != Role::alone || !disk_has_later) return;
    void_permit(out);
    out.emplace_back(effect::EmergencyStop{text_of(reasons::peer_claimed_quorum_disk())});
    seek(now, ReasonCode::peer_claimed_quorum_disk);
}

// Whatever kept this node from both the peer and the disk for so long may have ended the peer's permit too.
void Membership::note_return_of_disk(Now now) {
    bool const was_cut_off = now.mono - std::max(looked_, peer_view_.last_echo()) >= P() - around.timing.kill;
    if (role_ == Role::seeking && terms_.joined() != 0 && was_cut_off) yields_until_ = now.mono + P();
}

// It is a preference, and no safety rule. A peer that has written its stop mark has nothing frozen.
bool Membership::lets_frozen_peer_win(Now now) const {
    bool const has_stopped = peer_slot_.stopped_term >= std::max(terms_.last_joined(), peer_slot_.alone_term);
    return around.peer_may_be_frozen && now.mono < yields_until_ && !has_stopped && !peer().abstains;
}

}  // namespace clusterd
