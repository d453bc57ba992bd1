#include "clusterd/core/model/cause_traits.hpp"

#include <algorithm>
#include <initializer_list>

namespace clusterd {
namespace {

bool is_cause_among(Cause cause, std::initializer_list<Cause> causes) {
    return std::ranges::count(causes, cause) > 0;
}

bool is_own_obstacle(Cause cause) {
    return is_cause_among(
        cause, {Cause::node_stopping, Cause::state_unwritable, Cause::leftover_process, Cause::other_cluster,
                Cause::permit_released, Cause::state_lost, Cause::vote_returned, Cause::no_vote, Cause::no_quorum, Cause::fencing});
}

}  // namespace

bool ranks_before(Cause cause, Cause other) {
    return cause < other;
}

bool prevents_failover(Cause cause) {
    return is_own_obstacle(cause) || is_lost_contact(cause) ||
           is_cause_among(cause,
                          {Cause::peer_released_permit, Cause::peer_seeking, Cause::decision_blocked, Cause::peer_not_storing});
}

bool is_broken_link(Cause cause) {
    return is_cause_among(cause, {Cause::one_way_links, Cause::mtu_mismatch, Cause::sync_blocked});
}

bool is_lost_contact(Cause cause) {
    return is_broken_link(cause) ||
           is_cause_among(cause, {Cause::peer_rejected, Cause::split, Cause::peer_stopped, Cause::peer_down});
}

bool is_vote_fault(Cause cause) {
    return is_cause_among(cause, {Cause::quorum_new, Cause::quorum_blank, Cause::quorum_unreachable, Cause::quorum_unusable});
}

bool may_withhold_permit(Cause cause) {
    return is_own_obstacle(cause) || is_broken_link(cause) || is_vote_fault(cause) ||
           is_cause_among(cause, {Cause::starting, Cause::peer_rejected, Cause::split, Cause::arbitrating, Cause::joining});
}

bool is_start_problem(Cause cause) {
    return is_cause_among(cause, {Cause::resource_waiting, Cause::resource_failed, Cause::group_offline});
}

bool needs_choice_of_copy(Cause cause) {
    return is_cause_among(cause, {Cause::foreign_server, Cause::copy_unknown, Cause::no_current_copy});
}

bool is_operators_order(Cause cause) {
    return is_cause_among(cause, {Cause::node_paused, Cause::unit_held, Cause::updating, Cause::maintenance, Cause::hand_back_waits,
                                  Cause::config_unconfirmed});
}

bool concerns_safety(Cause cause) {
    return is_cause_among(cause, {Cause::quorum_forced, Cause::fencing, Cause::leftover_process, Cause::other_cluster,
                                  Cause::mirror_split, Cause::foreign_server, Cause::hold_interrupted, Cause::copies_differ,
                                  Cause::address_conflict, Cause::stray_found, Cause::watchdog, Cause::address_gate});
}

}  // namespace clusterd
