// Replication decides when a decision is stored, committed and may be acted on; and, on the leader, when the next may be made.
//
// protocol.md, "Decisions": a new leader has its term at two of three stores, then takes the newest decision of those two, then
// stores decisions of its own term, its own disk first. Committed = stored durably at two of three.
// node.cpp drives it; membership says who leads and which terms are durable.
#pragma once

#include "clusterd/core/membership/membership.hpp"

#include <deque>

namespace clusterd {

class Replication {
public:
    Replication(StoreId store, DecisionPtr stored, Terms terms);

    // ---- events
    // True where something became durable: terms() is then what membership must be told.
    bool on_persisted(Now now, event::Persisted const& e, Effects& out);
    void on_sync(Now now, sync::FollowerState const& m, Membership const& membership, Effects& out);
    void on_sync(Now now, sync::StoreDecision const& m, Membership const& membership, Effects& out);
    void on_sync(Now now, sync::DecisionStored const& m, Membership const& membership);
    void on_sync_up() { told_term_ = 0; sent_ = {}; }
    void on_loaded(Now now, event::DiskDecisionsLoaded const& e, Membership const& membership);
    void on_disk_stored(Now now, event::DiskDecisionStored const& e, Membership& membership);
    // Asks for what is owed: stores, loads, messages. Call at the end of every step.
    void advance(Now now, Membership& membership, bool sync_up, Effects& out);

    // ---- the leader
    bool may_decide() const { return leading_ != 0 && learned_ && !proposed_; }
    bool first_of_term() const { return may_decide() && id_of(base_).term != leading_; }
    // Nobody knows whether base() was ever committed: it is by the next decision. Also in the middle of a term, by a process that goes
    // on as the leader of its predecessor's.
    bool base_unproven() const { return may_decide() && !base_committed_; }
    DecisionPtr const& base() const { return base_; }  // what the next decision is built on; null: none was ever made
    // Once after a join, before the first proposal, the leader may put another decision with the same id in place of base().
    bool may_replace_base() const { return !alone_ && first_of_term() && !base_replaced_; }
    void replace_base(DecisionPtr base);  // With null, base() stays as it is.
    StoreId follower_store() const { return follower_.store; }
    DecisionPtr const& follower_brought() const { return follower_.decision; }  // what it had stored when it last said so; may be null
    bool new_cluster() const { return new_cluster_; }  // the decision under way is a cluster's first
    void propose(DecisionPtr decision);
    DecisionPtr const& proposed() const { return proposed_; }  // being committed; null: none
    Instant unanswered_since() const { return unanswered_.exists() ? unanswered_since_ : forever; }  // stored here and sent to the follower, which hasn't said that it stored it
    Reason const& blocked() const { return blocked_; }  // why nothing can be decided, if there is a reason

    // ---- everyone
    DecisionPtr const& stored() const { return stored_; }  // newest durable here
    DecisionPtr const& acting() const { return acting_; }  // newest this node may act on
    // acting() was committed, as far as this process knows first hand: starts need that. A decision merely found in the store at
    // a start may never have been committed.
    bool confirmed() const { return confirmed_; }
    // What the peer has decided without this node, as read from the disk. It is null unless it is newer than stored().
    DecisionPtr found() const { return id_of(found_) > id_of(stored_) ? found_ : nullptr; }
    bool has_lost_vote() const { return found_takes_vote_ && found(); }  // By that decision (model/last_node.hpp).
    DecisionId vetted() const { return vetted_; }  // The newest that was read from the disk.
    Terms const& durable() const { return durable_; }
    Duration last_persist() const { return last_persist_; }
    // Something is to be stored, whether or not it is owed; and it was, since that was said (told once).
    void prove() { to_prove_ = true; }
    bool proven() { return std::exchange(proven_, false); }
    // Since when nothing could be stored here: it fails, or doesn't come back. forever: all is stored, or about to be.
    Instant unstored_since() const { return std::min(failing_since_, tickets_.empty() ? forever : tickets_.front().asked); }
    DecisionId committed_now();  // the decision that became committed since the last call, else {}
    Instant next_wakeup() const { return retry_at_; }

private:
    struct Ticket {
        std::uint64_t number = 0;
        Terms terms;
        DecisionPtr decision;
        Instant asked;
    };

    void follow_membership(Membership& membership);
    void vet_disk(Now now, Membership& membership, Effects& out);
    void learn_from_follower(Membership const& membership);
    void persist_what_is_owed(Now now, Membership const& membership, Effects& out);
    void commit(Now now, DecisionPtr const& d);
    DecisionPtr owed_to_disk(Membership const& membership) const;
    void place_on_disk(Now now, Membership& membership, Effects& out);
    void count_what_both_have(Now now, Membership const& membership);
    void tell_peer(Membership const& membership, bool sync_up, Effects& out);

    StoreId store_;
    DecisionPtr stored_, acting_;
    Terms durable_;
    bool confirmed_ = false;
    DecisionPtr found_;
    DecisionId vetted_;
    bool found_takes_vote_ = false;

    // storing
    std::deque<Ticket> tickets_;
    std::uint64_t next_ticket_ = 1;
    Terms asked_terms_;
    DecisionPtr to_store_;   // newest that is to be stored here
    DecisionId asked_;       // newest that was asked to be
    Instant retry_at_ = forever, failing_since_ = forever;
    bool to_prove_ = false, proven_ = false;
    std::string told_error_;  // why it fails, as the history has it
    Duration last_persist_{0};

    // leading
    Term leading_ = 0;       // the term this node leads in; 0 = none
    bool alone_ = false;
    bool learned_ = false;   // the newest decision of the two stores is known: base_
    DecisionPtr base_;
    bool base_committed_ = false;  // by this process
    bool base_replaced_ = false;
    DecisionPtr proposed_;   // being committed
    bool new_cluster_ = false;
    sync::FollowerState follower_;  // the last one heard
    DecisionId sent_;        // to the follower, over this channel
    DecisionId unanswered_;  // sent, and still being committed
    Instant unanswered_since_ = forever;
    std::uint64_t load_id_ = 0, disk_store_id_ = 0, next_disk_id_ = 1;
    std::uint64_t disks_seen_ = 0;
    DecisionId on_disk_;     // newest put into my area there, for my slot to name
    DecisionId disk_storing_;  // being put there, whatever is proposed by now
    Instant load_after_ = long_ago, vet_after_ = long_ago, disk_store_after_ = long_ago;
    DecisionId committed_now_;
    Reason blocked_;

    // following
    Term told_term_ = 0;     // the leader of this term was told what is stored here
    DecisionId acknowledged_;
};

}  // namespace clusterd
