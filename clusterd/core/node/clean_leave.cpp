#include "clusterd/core/node/clean_leave.hpp"

#include "clusterd/core/model/catalogue.hpp"
#include "clusterd/core/node/vote_list.hpp"

#include <algorithm>

namespace clusterd {
namespace {

constexpr Duration leave_drain_timeout = std::chrono::seconds(60);
constexpr Duration return_vote_timeout = std::chrono::seconds(10);  // Returning a vote takes two decisions.
constexpr Duration stop_mark_timeout = std::chrono::seconds(1);

}  // namespace

Instant CleanLeave::next_wakeup() const {
    if (state_ == State::draining) return requested_at_ + leave_drain_timeout;
    return state_ == State::marking_disk ? released_at_ + stop_mark_timeout : forever;
}

void CleanLeave::request(Effects& out) {
    if (requested()) return;
    state_ = State::draining;
    requested_at_ = node_.now.mono;
    out.push_back(record_of(Severity::info, EventKind::node_stopping, reasons::node_is_stopping(node_.self_name())));
}

void CleanLeave::advance(bool moves_in_progress, Effects& out) {
    if (state_ == State::staying || state_ == State::left) return;
    if (node_.emergency.in_progress() || node_.reconciler.anything_running() || groups_remain()) return;
    if (node_.copies.any_server_may_run()) return;
    if (node_.joined()) {
        // The leader stays until its groups are online on the peer. It records the moves, and its grants renew the peer's permit.
        if (membership_.leads() && moves_in_progress && may_wait()) return;
        Votes const votes = node_.replication.acting() ? node_.replication.acting()->stores : Votes{};
        if (disk_may_be_hanging() || waits_to_return_vote(votes)) return;
        bool const disk_votes = node_.spec().quorum_disk && votes[at(Voter::quorum_disk)] != 0;
        if (!disk_votes || !membership_.disk_answers(node_.now)) return finish(out);
    }
    if (state_ == State::draining) begin_marking_disk(out);
    bool const marked = !node_.spec().quorum_disk || membership_.stop_marked();
    if (marked || node_.now.mono - released_at_ >= stop_mark_timeout) finish(out);
}

// With the stop mark, the peer need not wait for this node's permit or fence it, even if the peer starts only later.
void CleanLeave::begin_marking_disk(Effects& out) {
    state_ = State::marking_disk;
    released_at_ = node_.now.mono;
    membership_.abstain();
    membership_.step_down(node_.now, ReasonCode::released_for_shutdown, out);
    membership_.advance(node_.now, out);
}

void CleanLeave::finish(Effects& out) {
    state_ = State::left;
    out.push_back(effect::Left{});
}

bool CleanLeave::may_wait() const {
    return node_.now.mono - requested_at_ < leave_drain_timeout;
}

bool CleanLeave::groups_remain() const {
    auto const could_move = [this](GroupSpec const& group) { return node_.could_move_to_peer(group); };
    return peer_takes_groups() && std::any_of(node_.spec().groups.begin(), node_.spec().groups.end(), could_move);
}

// Whether a slow request hangs is known within one permit. If it does, the peer may need this node's vote. The peer reads the disk
// once a second at its own time, so its heartbeats may report the same hang that much later.
bool CleanLeave::disk_may_be_hanging() const {
    if (!node_.spec().quorum_disk || !membership_.disk_busy()) return false;
    Timing const& timing = node_.spec().timing;
    Duration const busy_for = node_.now.mono - membership_.disk_busy_since();
    if (membership_.disk_answers(node_.now)) return busy_for > timing.permit / 5;
    Duration const peer_knows_after = timing.permit + std::chrono::seconds(1) + timing.suspect;
    return membership_.peer().disk_ok && busy_for > timing.permit && busy_for <= peer_knows_after;
}

bool CleanLeave::waits_to_return_vote(Votes const& votes) {
    if (node_returning_its_vote(node_, requested()) != node_.self()) return false;
    if (votes[at(node_.self())] == 0 && votes[at(Voter::quorum_disk)] == 0) return false;
    if (returning_vote_since_ == long_ago) returning_vote_since_ = node_.now.mono;
    return node_.now.mono - returning_vote_since_ < return_vote_timeout;
}

}  // namespace clusterd
