// Membership decides whether this node may have resources online, until when, and when it may take over the peer's groups.
//
// It is protocol.md's permit, slot, arbitration, takeover and rejoin, rule by rule; node.cpp drives it. Pure and copyable: the
// exhaustive test copies it at every branch.
// Promises its safety rests on:
//   1. permit_end is never later than: my heartbeat's send time + P (echoed in a grant of my term), or a disk cycle's start + P;
//   2. nothing of a term is said or written before `durable` covers it;
//   3. may_take_over() is true only when no permit of the peer's from before can still hold.
// The caller owes: advance() (or any on_*) with the present time before any other use, `durable` kept true by persisted(),
// and the outputs performed in order.
#pragma once

#include "clusterd/core/model/events.hpp"
#include "clusterd/core/membership/disk_view.hpp"
#include "clusterd/core/membership/gateway_view.hpp"
#include "clusterd/core/membership/heartbeat_pace.hpp"
#include "clusterd/core/membership/peer_view.hpp"
#include "clusterd/core/membership/term_ledger.hpp"
#include "clusterd/core/membership/tiebreaker.hpp"
#include "clusterd/core/membership/voter.hpp"
#include "clusterd/core/model/resume.hpp"
#include "clusterd/core/model/status.hpp"

#include <algorithm>
#include <array>
#include <string>

namespace clusterd {

class Membership {
public:
    // What does not change while an incarnation lives.
    struct Self {
        NodeIndex node = NodeIndex::a;
        Incarnation incarnation = 0;
        StoreId store = 0;
        bool has_disk = true;
    };
    // What the rest of the node knows and membership only reads; the caller keeps it current, by observe().
    struct Surroundings {
        Timing timing;
        DecisionId newest;               // newest decision stored (durable)
        Uuid cluster{};
        Votes listed{};                  // the stores that decision lists
        Fitness fitness;
        bool anything_running = true;    // some resource may be doing something here: no stopped-term yet
        bool anything_online = false;
        bool owns_groups = false;        // by the newest decision; kept until the peer is heard
        bool seed_disk = false;          // a joined leader of a newly made cluster puts its first decision on the disk
        bool can_talk = true;            // the sync channel stands, or hasn't been gone for talk_patience: without it a joined pair decides nothing
        bool can_start = true;           // the guard would let it: else its claim would only keep the other one from serving
        std::uint32_t networks = 0;
        std::uint32_t scheduling_delay_us = 0;
        bool unfit = false;              // It is seeking, and can serve less than the peer could (node/serving_ability.hpp).
        Tiebreaker::Facts tiebreak;
        bool may_rest = false;           // See allows_rests().
        StoreId watched_disk = 0;        // Of the newest decision stored.
        // The peer's slot may name a decision up to this one: it is known to leave this node its vote.
        DecisionId vetted{UINT64_MAX, 0};
        bool peer_may_be_frozen = false; // It owns a group that it would freeze at the end of its permit.
    };

    Membership(Self self, Terms stored, Now now);
    Membership(Self self, Terms stored, ResumeState const& resume, Now now);

    void observe(Surroundings const& surroundings) {
        if (surroundings.timing.heartbeat < around.timing.heartbeat && last_sent_ != long_ago) next_heartbeat_ = last_sent_ + surroundings.timing.heartbeat;
        around = surroundings;
    }
    Surroundings const& surroundings() const { return around; }

    // ---- events; each may append to `out`
    void on_heartbeat(Now now, Heartbeat const& heartbeat, Effects& out);
    void on_cycle(Now now, event::CycleDone const& done, Effects& out);
    void on_read(Now now, event::DiskReadDone const& done, Effects& out);
    void persisted(Now now, Terms const& durable, Duration took, Effects& out);
    void advance(Now now, Effects& out);
    // The permit is given up: at a clean leave, once nothing runs here any more, or because something here can't be stopped. The
    // slot will carry the stop mark once nothing runs.
    void step_down(Now now, ReasonCode because, Effects& out);
    // A joined node seeks, keeps its permit, and does not join again for a while. It does nothing unless the disk can make it alone.
    void leave_peer(Now now);
    // A node that leaves, or has given up its permit, abstains: it makes no offers, takes none and claims nothing.
    void abstain() { abstains_ = true; }
    void take_part() { abstains_ = false; }
    // A node that is about to step down first puts on the disk what only its own store holds.
    void set_handing_down(bool wanted) { hands_down_ = wanted; }
    bool handing_down() const { return hands_down_; }
    // Replication has written a decision into an area of the disk, and the next slot is to name it.
    void stage_decision(DecisionId decision, std::uint8_t area) { disk_.stage(decision, area); }
    void unstage_decision() { disk_.unstage(); }
    DecisionId staged_decision() const { return disk_.staged(); }
    // An operator takes the responsibility that protocol.md's votes can't: alone without disk and peer, from the moment the term is
    // stored until the disk or the peer answers again. Only while seeking.
    void force(Now now);
    bool forced() const { return forced_; }
    // The other node left cleanly and gave its vote back, and no disk has one: what is stored here is all that counts.
    bool only_vote() const { return listed() && around.newest.exists() && around.listed[at(other(self_.node))] == 0 && around.listed[at(Voter::quorum_disk)] == 0; }
    // It has the only vote because the peer's data is outdated (ride_through.cpp).
    bool is_last_node() const { return only_vote() && around.watched_disk != 0; }
    // The disk has no vote, but the last node keeps its slot and its decisions there for the peer.
    bool watches_disk() const { return is_last_node() && disk_.id() == around.watched_disk; }
    // Alone, with a permit that no disk gives.
    bool by_itself() const { return role_ == Role::alone && (forced_ || only_vote() || tiebreaker_.peer_off() || on_gateway_vote()); }
    // The quorum disk is another one from now on: it is read before anything is written to it.
    void disk_elsewhere(Now now);
    // Writes the scratch record as soon as the disk is free. disk().owes_write_test() holds until that has succeeded.
    void test_disk(Now now, Effects& out);
    void restore_vote_memory(VoteMemory const& memory) { disk_.restore_memory(memory); }
    QuorumDiskView const& disk() const { return disk_; }
    void set_has_disk(bool has_disk) { self_.has_disk = has_disk; }
    // The permit was taken by another timing than the present one.
    void limit_permit_to_last_grant(Effects& out) {
        if (newest_echoed_ == long_ago || permit_end_ <= newest_echoed_ + P()) return;
        permit_end_ = newest_echoed_ + P();
        out.push_back(effect::Permit{permit_end_});
    }
    // A fence device, or an operator, has made sure that the peer is off. Counts only for the time as alone in which that was asked for.
    void peer_is_off(Now now, Instant asked_as_alone_since);
    // Nothing of the peer runs, also not what doesn't end by itself: by its own word, a device's or an operator's.
    bool peer_certainly_stopped(Now now) const;

    // ---- with a fence device or a gateway as the third vote (tiebreak.cpp)
    void on_gateway_answer(Now now, Instant sent, Effects& out);
    bool on_addresses_probed(event::AddressesProbed const& round);  // Returns true if other groups are unanswered now.
    bool is_current() const { return tiebreaker_.current(); }
    GatewayView const& gateway() const { return gateway_; }
    // The node is seeking, and keeps its permit for the groups that it runs. It starts nothing and commits nothing.
    bool holds_groups(Now now) const;
    // The node is alone, but the peer may be alone too.
    bool on_gateway_vote() const;
    // A confirmation counts if it is passed to peer_is_off() with the present value of seeking_since().
    bool may_fence_to_break_tie() const;
    // The groups that this node may take over although may_take_over() is false, or null.
    std::set<std::string> const* groups_to_take_by_gateway(Now now) const;
    Instant out_of_contact_since() const { return std::max(seeking_since_, last_contact_); }
    Reason why_permit_ends() const;
    Heartbeat const* deaf_peer(Now now) const;  // Its newest heartbeat, or null unless the links work only towards this node.

    // ---- answers
    NodeIndex self() const { return self_.node; }
    Role role() const { return role_; }
    // joined or alone: the term. Seeking: 0.
    Term term() const { return role_ == Role::joined ? terms_.joined() : role_ == Role::alone ? terms_.alone() : 0; }
    bool leads() const { return role_ == Role::alone || (role_ == Role::joined && leader_of(terms_.joined()) == self_.node); }
    Instant permit_end() const { return permit_end_; }
    bool permitted(Now now) const { return now.mono < permit_end_; }
    PermitSource permit_source(Now now) const;
    bool may_take_over(Now now) const;
    Instant takeover_at() const;  // the moment rule (c) is fulfilled, if nothing changes; forever: not by time
    Terms const& wanted_terms() const { return terms_.wanted(); }  // make these durable
    Instant next_wakeup(Now now) const;
    // My slot as the last successful cycle of this stint as `alone` wrote it: a decision it names is committed.
    DecisionId confirmed_on_disk() const { return role_ == Role::alone ? confirmed_ : DecisionId{}; }
    bool seeded() const { return disk_.seeded(); }
    // Rises when another disk answers in the old one's place: what was stored there isn't here.
    std::uint64_t disks_seen() const { return disk_.disks_seen(); }
    // The disk holds my stopped-term, written while nothing ran here.
    bool stop_marked() const { return role_ == Role::seeking && flight_.id == 0 && disk_.own_slot().stopped_term != 0 && disk_.own_slot().stopped_term >= terms_.was_in() && disk_.ok(); }
    bool disk_fresh() const { return disk_.fresh(); }
    bool peer_heard(Now now) const;  // a heartbeat of the peer's within `suspect`
    PeerView const& peer_view() const { return peer_view_; }
    bool disk_usable() const { return disk_.ok(); }
    // Also: it isn't hanging, which shows only by the time that a request takes.
    bool disk_answers(Now now) const { return disk_.ok() && !(disk_busy() && now.mono - disk_since_ > P()); }
    // The disk that was read last is the one that the cluster decided on, and still in its place.
    bool disk_votes() const { return !disk_.must_read() && disk_is_a_vote(); }
    StoreId disk_id() const { return disk_.id(); }
    Uuid const& disk_cluster() const { return disk_.cluster(); }
    std::string const& disk_error() const { return disk_.error(); }
    Heartbeat const& peer() const { return peer_view_.last(); }  // the last heartbeat of the peer's proven incarnation
    Incarnation peer_incarnation() const { return peer_view_.incarnation(); }
    Incarnation incarnation() const { return self_.incarnation; }
    Instant peer_last_heard() const { return peer_view_.heard_at(); }
    Slot const& own_slot() const { return disk_.own_slot(); }
    // Which area my slot on the disk names is certain: the last write of it is known to have landed.
    bool slot_settled() const { return disk_.slot_settled(); }
    Slot const& peer_slot() const { return disk_.peer_slot(); }
    bool disk_busy() const { return flight_.id != 0 || read_id_ != 0; }
    Instant disk_busy_since() const { return disk_since_; }
    Duration cycle_p99() const { return disk_.slowest_cycle(); }
    Duration disk_took() const { return disk_.last_latency(); }  // the last cycle, or read for its health; 0: none yet
    Duration fsync_p99() const { return fsyncs_.longest(); }
    Duration worst_margin() const { return worst_margin_; }  // least of permit_end - now at any renewal; max = none yet
    // The peer's state directory is of another cluster: nothing is done with it. Zeros: it knows none yet.
    bool peer_is_of_another_cluster() const { return peer().cluster != Uuid{} && around.cluster != Uuid{} && peer().cluster != around.cluster; }
    // How long the sync channel may take to be made, or to come back: it is tried once a second, and each try may hang for two (link/sync_channel.cpp).
    static Duration talk_patience(Timing const& timing) { return std::max<Duration>(timing.permit, std::chrono::seconds(5)); }
    Duration talk_patience() const { return talk_patience(around.timing); }
    // For the record of a failover.
    Instant r_last() const { return r_last_; }
    Instant seeking_since() const { return seeking_since_; }
    Instant alone_since() const { return alone_since_; }
    Instant joined_since() const { return joined_since_; }
    Reason last_change() const { return {because_}; }  // why the role is what it is
    ResumeState resume(Now now) const;
    BrokenInvariant broken_invariant() const;

private:
    enum class Step : std::uint8_t { one, two };  // of arbitration
    struct Flight {                               // the disk cycle under way
        std::uint64_t id = 0;                     // 0 = none
        std::uint64_t stint = 0;                  // the stint (role entry) it was started in
        Step step = Step::one;
        bool seed = false;
        Slot mine;
    };

    Duration P() const { return around.timing.permit; }
    Duration P_drift() const { return around.timing.permit_with_drift(); }
    bool listed() const { return self_.store != 0 && around.listed[at(self_.node)] == self_.store; }
    bool peer_listed() const { return peer().store != 0 && around.listed[at(other(self_.node))] == peer().store; }
    bool no_cluster_yet() const { return !around.newest.exists(); }
    bool disk_is_a_vote() const;
    bool seed_due() const { return role_ == Role::joined && around.seed_disk && !disk_.seeded() && disk_.staged().exists(); }
    bool handing_down_due() const { return hands_down_ && (disk_.staged() > disk_.own_slot().newest || !slot_settled()); }
    bool retired(Term alone_term) const { return alone_term < terms_.granted(); }
    bool quiet(Instant read_started) const;
    bool echo_fresh(Now now) const;
    Instant peer_awaited_until() const;
    bool can_be_alone(Now now) const { return only_vote() || tiebreaker_.peer_off() || on_gateway_vote() || (disk_votes() && disk_answers(now) && !peer_decided_apart()); }
    bool peer_decided_apart() const;
    bool prefers_to_be_alone(Now now) const;
    // Their term has no decision that both have, and can't get one. The leader goes, too: the follower may be waiting for what only that one has.
    bool joined_in_vain() const { return role_ == Role::joined && !around.can_talk && (around.newest.term < terms_.joined() || (peer().newest.term < terms_.joined() && may_claim())); }
    bool may_claim() const;
    bool rejoin_possible() const;  // an offer, mine or the peer's, can lead back without the disk
    bool i_offer() const;
    bool less_fit() const;
    std::uint64_t beats_to_wait() const;
    Instant preference_deadline() const;
    Instant last_moment_to_claim() const;
    void lapse(Now now);
    void meet(Now now, Heartbeat const& h);
    void seek(Now now, ReasonCode because);
    void become_alone(Now now, Instant started, Effects& out);
    void become_joined(Now now, Term term, ReasonCode because);
    void renew_permit(Now now, Instant end, Effects& out);
    void void_permit(Effects& out);
    void notice_standstill(Now now, Heartbeat const& h, Effects& out);
    bool permit_is_doubted(Now now) const { return permitted(now) && permit_end_ - around.timing.longest_permit() <= doubted_at_; }
    void give_up_false_permit(Effects& out);
    void heard_while_joined(Now now, Heartbeat const& h, bool newer, Effects& out);
    void consider_offer_to_me(Now now, Heartbeat const& h);
    void answer_if_nearly_due(Now now);
    void follow_cue(Now now, Heartbeat const& grant);
    void end_rest_for_news(Now now);
    void accept_when_durable(Now now, Effects& out);
    void make_offer_if_due(Now now);
    void decide_step_one(Now now, event::CycleDone const& done);
    void decide_step_two(Now now, event::CycleDone const& done, Effects& out);
    void decide_alone(Now now, event::CycleDone const& done, Effects& out);
    void start_cycle_if_due(Now now, Effects& out);
    ReadExtras next_read_extras(Now now) const;
    void start_read_if_due(Now now, Effects& out);
    void go_on_by_itself(Now now, Effects& out);
    void end_force_if_carried(event::CycleDone const& done);
    bool nobody_else_can_run(Now now) const;
    void follow_later_decisions(Now now, Effects& out);
    bool has_vetted_disk() const { return disk_.peer_slot().newest <= std::max(around.newest, around.vetted); }
    void note_return_of_disk(Now now);
    bool lets_frozen_peer_win(Now now) const;
    bool can_be_joined_again() const;
    bool outlasts_kill(Now now) const { return permit_end_ > now.mono + around.timing.kill; }
    void keep_permit_without_peer(Now now, Effects& out);
    bool wins_tie(Now now) const;
    void listen_for_deaf_peer(Now now, Heartbeat const& heartbeat);
    bool loses_overlap(Heartbeat const& heartbeat) const;
    void meet_after_tiebreak(Now now, Heartbeat const& heartbeat, Effects& out);
    void give_way(Now now, ReasonCode because, Effects& out);
    void send_heartbeat(Now now, Effects& out);
    void note_peer_slot(Now now, Slot const& slot);
    Slot next_slot(Now now) const;

    Self self_;
    Surroundings around;  // written only by observe()
    TermLedger terms_;
    QuorumDiskView disk_;
    PeerView peer_view_;
    Tiebreaker tiebreaker_;
    GatewayView gateway_;
    DeafPeer deaf_peer_;
    HeartbeatPace pace_{self_.node};
    Instant last_contact_ = long_ago;  // The peer last echoed this node's heartbeats, and the two could have joined.

    Role role_ = Role::seeking;
    ReasonCode because_;
    bool abstains_ = false, hands_down_ = false;
    bool forcing_ = false, forced_ = false;  // ordered; and done
    bool had_quorum_ = false;                // This incarnation was joined or alone, and has seen no later decision than its own since.

    // permit and last signs of life
    Instant permit_end_ = long_ago;
    Instant began_;                     // this process; `started_`: this incarnation
    Instant started_;
    Instant r_last_;                    // protocol.md, "echo"
    Instant joined_since_ = long_ago;
    DecisionId peer_brought_;  // the peer's newest when they joined
    Instant last_grant_ = long_ago;     // receipt of the last fresh grant (or of joining), or when the skipped one was due
    Instant newest_echoed_ = long_ago;  // newest send time of mine that a grant echoed
    Duration worst_margin_ = Duration::max();

    // the peer
    Instant apart_until_ = long_ago;  // See leave_peer().
    Instant doubted_at_ = long_ago;     // it showed that this machine had stood still: maybe after what gave the permit had begun
    Incarnation joined_with_ = 0;
    Offer offer_;  // mine; visible only when durable

    // arbitration
    std::uint64_t off_in_ = 0;          // the stint in which the peer was switched off; 0 = in none
    std::uint64_t stint_ = 1;  // rises at every role entry
    Step step_ = Step::one;
    Flight flight_;
    Instant looked_ = long_ago;  // when the last cycle of this stint told how the disk is
    Instant yields_until_ = long_ago;  // See lets_frozen_peer_win().
    std::uint64_t next_id_ = 1;
    std::uint64_t read_id_ = 0;
    Instant disk_since_ = long_ago;
    Instant next_cycle_ = long_ago;
    Instant next_read_ = long_ago;
    Instant next_heartbeat_ = long_ago;
    bool heartbeat_owed_ = true;
    Instant last_sent_ = long_ago;
    Slot peer_slot_;                    // as arbitration last read it
    bool peer_slot_known_ = false;      // in this stint
    Instant peer_slot_seen_ = forever;  // completion of the first read, in this stint, that showed it as it is
    bool baseline_known_ = false;
    std::uint64_t baseline_beat_ = 0;
    Instant takeover_slot_seen_ = forever;  // peer_slot_seen_ as step 2 left it
    DecisionId confirmed_;
    Instant seeking_since_, alone_since_ = long_ago;
    RecentDurations fsyncs_;
};

}  // namespace clusterd
