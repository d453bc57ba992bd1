#include "clusterd/core/membership/term_ledger.hpp"

#include <algorithm>

namespace clusterd {

TermLedger::TermLedger(Terms stored) : wanted_(stored), durable_(stored) {
    last_joined_ = stored.joined;
    alone_ = stored.alone;
    // This may name a term that an older incarnation only offered. That is harmless, because this one joins only higher terms.
    was_in_ = std::max(stored.joined, stored.alone);
}

void TermLedger::restore(ResumeState const& resume) {
    wanted_.highest = std::max(wanted_.highest, resume.highest);
    foreign_ = resume.highest;
    joined_ = resume.joined_term;
    granted_ = resume.granted_term;
    last_joined_ = std::max(last_joined_, resume.joined_term);
    alone_ = std::max(alone_, resume.alone_term);
    was_in_ = resume.was_in;
    if (resume.role != Role::alone) return;
    published_alone_ = alone_;
    takeover_slot_ = resume.takeover_slot_term;
}

void TermLedger::save(ResumeState& resume) const {
    resume.highest = wanted_.highest;
    resume.joined_term = joined_;
    resume.granted_term = granted_;
    resume.alone_term = alone_;
    resume.was_in = was_in_;
    resume.takeover_slot_term = takeover_slot_;
}

void TermLedger::note_durable(Terms const& stored) {
    durable_.highest = std::max(durable_.highest, stored.highest);
    durable_.joined = std::max(durable_.joined, stored.joined);
    durable_.alone = std::max(durable_.alone, stored.alone);
}

void TermLedger::see(Term term) {
    foreign_ = std::max(foreign_, term);
    wanted_.highest = std::max(wanted_.highest, term);
}

Term TermLedger::reserve_offer(NodeIndex self) {
    Term const term = next_term(self, std::max(wanted_.highest, foreign_));
    wanted_.highest = term;
    wanted_.joined = std::max(wanted_.joined, term);
    return term;
}

void TermLedger::begin_accepting(Term offered) {
    accepting_ = offered;
    wanted_.highest = std::max(wanted_.highest, offered);
    wanted_.joined = std::max(wanted_.joined, offered);
}

void TermLedger::enter_joined(Term term) {
    joined_ = last_joined_ = term;
    was_in_ = std::max(was_in_, term);
    accepting_ = 0;
    claim_ = 0;
}

// The claim is higher than every term seen. It is chosen again if a higher term appears before anything was written with it.
void TermLedger::choose_claim(NodeIndex self) {
    bool const written = claim_ != 0 && alone_ >= claim_;
    if (claim_ != 0 && (written || claim_ > foreign_)) return;
    claim_ = next_term(self, std::max(wanted_.highest, foreign_));
    wanted_.highest = claim_;
    wanted_.alone = std::max(wanted_.alone, claim_);
}

void TermLedger::enter_alone() {
    was_in_ = std::max(was_in_, alone_);
    published_alone_ = std::max(published_alone_, alone_);
    accepting_ = 0;
}

void TermLedger::learn_from_own_slot(Slot const& own) {
    alone_ = std::max(alone_, own.alone_term);
    published_alone_ = std::max(published_alone_, own.alone_term);
    was_in_ = std::max(was_in_, own.alone_term);
    wanted_.alone = std::max(wanted_.alone, alone_);
}

}  // namespace clusterd
