#include "clusterd/core/copies/mirror_course.hpp"

#include <utility>

namespace clusterd {
namespace {

constexpr Duration mirror_step_pause = std::chrono::seconds(2);
constexpr Duration fence_handler_patience = std::chrono::seconds(1);
constexpr Duration shortest_hang_of_standby = std::chrono::seconds(3);
// A test that gets no answer may have blocked the sync channel with its large packets, so it is repeated less often.
constexpr Duration standby_test_pause = std::chrono::seconds(5), pause_after_failed_test = std::chrono::seconds(1);
// If its mark cannot be committed for so long, even a slow standby is better than none.
constexpr Duration longest_chosen_suspension = std::chrono::seconds(15);
// DRBD logs each split brain, and may send a mail. A former owner meets one before it discards its changes.
constexpr int most_repeated_splits = 2;
constexpr Duration split_mirror_pause = std::chrono::hours(1);

bool takes_turn(Instant& last, Instant now, Duration pause = mirror_step_pause) {
    if (last > now - pause) return false;
    last = now;
    return true;
}

// DRBD would not let the peer become the primary beside a connected one.
MirrorSteps step_while_frozen(Instant now, MirrorSight const& sight, Instant& last_step) {
    bool const could_block = sight.is_primary && !sight.stands_alone;
    return could_block && takes_turn(last_step, now) ? MirrorSteps{MirrorAct::disconnect} : MirrorSteps{};
}

}  // namespace

MirrorSteps MirrorCourse::next(Instant now, MirrorSight const& sight, MirrorFacts const& facts) {
    observe(now, sight, facts);
    if (facts.is_frozen) return step_while_frozen(now, sight, last_suspension_);
    if (suspended_since_ != forever && facts.users_are_killed) {
        if (!takes_turn(last_act_, now)) return {};
        return {was_mirrored_ && facts.peers_mark.empty() ? MirrorAct::release_with_proof : MirrorAct::release};
    }
    if (sight.is_being_released) return {};
    bool const has_newest_data = sight.is_primary && sight.has_current_disk && facts.is_owner && !facts.is_marked;
    // DRBD calls no handler after an orderly disconnection, or when the peer only loses its disk.
    bool const writes_alone = has_newest_data && !sight.is_mirrored && !sight.is_suspended;
    if (writes_alone && facts.peers_mark.empty() && takes_turn(last_suspension_, now)) return {MirrorAct::suspend};
    if (sight.is_suspended_by_keeper && sight.is_mirrored && takes_turn(last_act_, now)) return {MirrorAct::resume};
    if (has_newest_data && facts.is_committed) {
        if (gives_up_standby(now, sight, facts)) return {MirrorAct::disconnect};
        bool const awaits_mark = sight.is_suspended && !sight.is_suspended_by_user;
        MirrorSteps steps = awaits_mark ? end_suspension(now, sight, facts) : keep_mark_true(now, sight, facts);
        if (steps.act || steps.marks_peer || !steps.withdrawn_mark.empty()) return steps;
    }
    return reconnect(now, sight, facts);
}

void MirrorCourse::note_sight(MirrorSight const& sight) {
    if (!sight.is_suspended || sight.is_connected) was_mirrored_ = sight.is_mirrored;
}

void MirrorCourse::observe(Instant now, MirrorSight const& sight, MirrorFacts const& facts) {
    note_sight(sight);
    if (suspended_since_ == forever) mark_at_suspension_ = facts.peers_mark;
    suspended_since_ = sight.is_primary && sight.is_suspended && !sight.is_mirrored ? std::min(suspended_since_, now) : forever;
    alone_since_ = sight.stands_alone ? std::min(alone_since_, now) : forever;
    if (sight.is_connected || sight.is_primary || !facts.has_peer) reported_splits_ = 0;
    has_begun_to_discard_ = has_begun_to_discard_ && sight.has_proof;
    is_split_ = reported_splits_ >= most_repeated_splits && (is_split_ || (sight.stands_alone && sight.reports_split));
    if (pace_ != StandbyPace::given_up || !sight.stands_alone || !sight.is_primary)
        pace_ = sight.is_too_slow ? StandbyPace::slow : StandbyPace::normal;
}

// DRBD's handler usually does this first. It cannot run after a change of the host's name, and it gives up after a minute.
MirrorSteps MirrorCourse::end_suspension(Instant now, MirrorSight const& sight, MirrorFacts const& facts) {
    if (suspended_since_ > (sight.is_suspended_by_keeper ? now : now - fence_handler_patience)) return {};
    if (facts.peers_mark.empty() || facts.peers_mark == mark_at_suspension_) return {.marks_peer = takes_turn(last_command_, now)};
    return takes_turn(last_act_, now) ? MirrorSteps{MirrorAct::resume} : MirrorSteps{};
}

MirrorSteps MirrorCourse::keep_mark_true(Instant now, MirrorSight const& sight, MirrorFacts const& facts) {
    if (sight.is_mirrored == facts.peers_mark.empty()) {
        last_command_ = long_ago;
        return {};
    }
    if (!sight.is_mirrored) return {.marks_peer = takes_turn(last_command_, now)};
    if (std::exchange(mark_before_look_, facts.peers_mark) != facts.peers_mark) return {MirrorAct::look};
    return {.withdrawn_mark = takes_turn(last_command_, now) ? facts.peers_mark : ""};
}

// After the disconnection, DRBD suspends the writes until the mark is committed.
bool MirrorCourse::gives_up_standby(Instant now, MirrorSight const& sight, MirrorFacts const& facts) {
    Duration const limit = std::max(facts.permit, shortest_hang_of_standby);
    bool const hangs = sight.is_standbys_fault && sight.waited >= limit;
    // Nobody can take over from a node that commits decisions, so it need not wait for DRBD's own timeout.
    bool const is_cut_off = facts.link_is_silent && sight.waited_for_any > facts.suspect / 2;
    if (!sight.is_connected || !(is_cut_off || hangs || sight.is_too_slow)) return false;
    if (!takes_turn(last_act_, now)) return false;
    if (facts.link_is_silent) return true;  // It is gone, and not slow.
    pace_ = StandbyPace::given_up;
    pause_.begin(now);
    return true;
}

void MirrorCourse::note_healthy_standby() {
    if (pace_ == StandbyPace::given_up) pace_ = StandbyPace::normal;
}

void MirrorCourse::note_failed_test(Instant now) {
    last_test_ = now - (standby_test_pause - pause_after_failed_test);
}

MirrorSteps MirrorCourse::reconnect(Instant now, MirrorSight const& sight, MirrorFacts const& facts) {
    if (!sight.has_disk || !facts.has_peer || facts.is_in_maintenance) return {};
    bool const discards = !sight.is_primary && sight.has_proof && facts.is_marked && !facts.is_owner;
    // DRBD's own attempt would end in a split brain, and only a new attempt can discard.
    bool const connects_in_vain = discards && facts.is_committed && !sight.stands_alone && !sight.is_connected;
    if (connects_in_vain && !std::exchange(has_begun_to_discard_, true)) return {MirrorAct::disconnect};
    if (alone_since_ > now - (is_split_ ? split_mirror_pause : mirror_step_pause)) return {};
    if (pace_ == StandbyPace::given_up && suspended_since_ > now - longest_chosen_suspension)
        return {.tests_standby = !pause_.lasts(now) && takes_turn(last_test_, now, standby_test_pause)};
    if (!facts.is_committed || (sight.is_primary && !facts.is_owner)) return {};
    alone_since_ = now;
    reported_splits_ += sight.reports_split ? 1 : 0;
    has_begun_to_discard_ = discards;
    return {discards ? MirrorAct::discard : MirrorAct::connect};
}

}  // namespace clusterd
