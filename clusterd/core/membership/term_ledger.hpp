// The terms that a node keeps track of, and the only ways in which they change (protocol.md, "Terms").
//
// Membership decides when a transition happens. This class keeps the terms in order, as broken_invariant() states.
#pragma once

#include "clusterd/core/model/events.hpp"
#include "clusterd/core/model/invariant.hpp"
#include "clusterd/core/model/resume.hpp"

namespace clusterd {

class TermLedger {
public:
    explicit TermLedger(Terms stored);
    void restore(ResumeState const& resume);
    void save(ResumeState& resume) const;

    // Storing. Nothing of a term may be sent or written before durable() covers it.
    Terms const& wanted() const { return wanted_; }
    Terms const& durable() const { return durable_; }
    void note_durable(Terms const& stored);

    // The highest term seen that is not this node's own claim or offer.
    Term foreign() const { return foreign_; }
    void see(Term term);

    // Joining.
    Term joined() const { return joined_; }            // The last term that this incarnation joined, or 0.
    Term granted() const { return granted_; }          // The last term in which it was joined and also received a grant.
    Term last_joined() const { return last_joined_; }  // No incarnation of this node was joined in a higher term.
    Term accepting() const { return accepting_; }      // The peer's offer while it is being stored, or 0.
    Term reserve_offer(NodeIndex self);
    void begin_accepting(Term offered);
    void stop_accepting() { accepting_ = 0; }
    void enter_joined(Term term);
    void note_grant() { granted_ = joined_; }

    // Arbitration.
    Term claim() const { return claim_; }  // The term for step 2, or 0. It may not be durable yet.
    // The highest term with which any incarnation wrote `alone`, or was about to. No term up to it is used again.
    Term alone() const { return alone_; }
    // The highest alone-term that may really have reached the disk. A claim that was only stored in advance never gave a right.
    // If a new incarnation published it, the peer would stop its resources for nothing.
    Term published_alone() const { return published_alone_; }
    Term takeover_slot() const { return takeover_slot_; }  // The peer's alone-term as step 2 saw it.
    void choose_claim(NodeIndex self);
    void drop_claim() { claim_ = 0; }
    void publish_claim() { alone_ = published_alone_ = claim_; }
    void use_claim_without_disk() { alone_ = claim_; }
    void enter_alone();
    void note_takeover_slot(Slot const& peer) { takeover_slot_ = peer.alone_term; }
    void learn_from_own_slot(Slot const& own);

    // The highest term in which any incarnation was joined or alone. It becomes the stopped-term.
    Term was_in() const { return was_in_; }

    BrokenInvariant broken_invariant() const {
        CLUSTERD_INVARIANT(granted_ <= joined_);
        CLUSTERD_INVARIANT(joined_ <= last_joined_);
        CLUSTERD_INVARIANT(joined_ <= was_in_);
        CLUSTERD_INVARIANT(published_alone_ <= alone_);
        CLUSTERD_INVARIANT(accepting_ <= wanted_.joined);
        CLUSTERD_INVARIANT(claim_ <= wanted_.alone);
        CLUSTERD_INVARIANT(wanted_.joined <= wanted_.highest && wanted_.alone <= wanted_.highest);
        CLUSTERD_INVARIANT(was_in_ <= wanted_.highest && alone_ <= wanted_.highest && foreign_ <= wanted_.highest);
        CLUSTERD_INVARIANT(takeover_slot_ <= foreign_);
        return nullptr;
    }

private:
    Terms wanted_;
    Terms durable_;
    Term foreign_ = 0;
    Term joined_ = 0;
    Term granted_ = 0;
    Term last_joined_ = 0;
    Term accepting_ = 0;
    Term claim_ = 0;
    Term alone_ = 0;
    Term published_alone_ = 0;
    Term takeover_slot_ = 0;
    Term was_in_ = 0;
};

}  // namespace clusterd
