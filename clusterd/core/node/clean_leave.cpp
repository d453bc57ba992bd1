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
        if (waits_to_return_vote(votes)) return;
        bool const disk_votes = node_.spec().quorum_disk && votes[at(Voter::quorum_disk)] != 0;
        if (disk_votes && waits_for_disk_tests(out)) return;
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

// A test that fails or hangs shows in the heartbeats, and the vote is then returned. A test may have to wait for one earlier
// request, and each request can take one permit. The time limit is therefore reached only if the peer's answer is missing.
bool CleanLeave::waits_for_disk_tests(Effects& out) {
    Report const* const theirs = node_.known_reports()[at(node_.peer())];
    if (!theirs || theirs->leaving || !node_.channel.connected() || node_returning_its_vote(node_, true)) return false;
    if (testing_since_ == long_ago) {
        testing_since_ = node_.now.mono;
        membership_.test_disk(node_.now, out);
        out.push_back(effect::Say{Word::do_you_store});
    }
    if (!membership_.disk().owes_write_test() && peer_has_tested_) return false;
    return node_.now.mono - testing_since_ < 2 * node_.spec().timing.permit + node_.spec().timing.suspect;
}

void CleanLeave::test_disk_for_peer(Effects& out) {
    testing_for_peer_ = true;
    membership_.test_disk(node_.now, out);
}

bool CleanLeave::has_tested_disk_for_peer() {
    if (!testing_for_peer_ || (node_.joined() && membership_.disk().owes_write_test())) return false;
    testing_for_peer_ = false;
    return node_.joined() && membership_.disk_votes();
}

bool CleanLeave::waits_to_return_vote(Votes const& votes) {
    if (node_returning_its_vote(node_, requested()) != node_.self()) return false;
    if (votes[at(node_.self())] == 0 && votes[at(Voter::quorum_disk)] == 0) return false;
    if (returning_vote_since_ == long_ago) returning_vote_since_ = node_.now.mono;
    return node_.now.mono - returning_vote_since_ < return_vote_timeout;
}

}  // namespace clusterd
