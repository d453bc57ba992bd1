#include "clusterd/core/membership/replication.hpp"

#include "clusterd/core/model/catalogue.hpp"
#include "clusterd/core/model/last_node.hpp"

#include <algorithm>
#include <utility>

namespace clusterd {

namespace {
constexpr Duration store_retry = std::chrono::milliseconds(500);
constexpr Duration disk_retry = std::chrono::milliseconds(100);

// It begins what only another decision ends: a move, making way for a configuration, another quorum disk.
bool needs_another(Decision const& d, Decision const& before) {
    Spec const &is = d.config->spec, &was = before.config->spec;
    if (d.transition.vote_suspended) return true;
    if (!d.making_way.empty() || is.quorum_disk != was.quorum_disk || is.witness != was.witness) return true;
    return std::any_of(d.groups.begin(), d.groups.end(), [](auto const& g) { return g.second.draining_to.has_value(); });
}
}  // namespace

Replication::Replication(StoreId store, DecisionPtr stored, Terms terms)
    : store_(store), stored_(stored), acting_(stored), durable_(terms), asked_terms_(terms), to_store_(stored), asked_(id_of(stored)) {}

// ---- storing --------------------------------------------------------------------------------------------------------------------

void Replication::persist_what_is_owed(Now now, Membership const& membership, Effects& out) {
    if (now.mono < retry_at_ && retry_at_ != forever) return;
    Terms const& wanted = membership.wanted_terms();
    // A decision is stored only while this node is a member of its term: whoever leads a later one has learned, or will learn,
    // what is stored here, and must not miss anything.
    if (id_of(to_store_) != asked_ && to_store_->id.term != membership.term()) to_store_ = tickets_.empty() ? stored_ : tickets_.back().decision;
    bool const tries = (failing_since_ != forever || to_prove_) && tickets_.empty();  // also with nothing owed: can it store again?
    if (wanted == asked_terms_ && id_of(to_store_) == asked_ && !tries) return;
    retry_at_ = forever;
    asked_terms_ = wanted;
    asked_ = id_of(to_store_);
    tickets_.push_back({next_ticket_++, asked_terms_, to_store_, now.mono});
    out.push_back(effect::Persist{tickets_.back().number, asked_terms_, to_store_});
}

bool Replication::on_persisted(Now now, event::Persisted const& e, Effects& out) {
    while (!tickets_.empty() && tickets_.front().number < e.ticket) tickets_.pop_front();
    if (tickets_.empty() || tickets_.front().number != e.ticket) return false;
    Ticket const t = tickets_.front();
    tickets_.pop_front();
    if (!e.ok) {
        failing_since_ = std::min(failing_since_, t.asked);
        if (tickets_.empty()) {  // a later one carries all of it again
            asked_terms_ = durable_;
            asked_ = id_of(stored_);
            retry_at_ = now.mono + store_retry;
        }
        if (std::exchange(told_error_, e.error) != e.error)
            out.push_back(record_of(Severity::critical, EventKind::state_unwritable, reasons::state_directory_unwritable(e.error)));
        return false;
    }
    failing_since_ = forever;
    told_error_.clear();
    proven_ = std::exchange(to_prove_, false) || proven_;
    durable_.highest = std::max(durable_.highest, t.terms.highest);
    durable_.joined = std::max(durable_.joined, t.terms.joined);
    durable_.alone = std::max(durable_.alone, t.terms.alone);
    if (id_of(t.decision) > id_of(stored_)) stored_ = t.decision;
    last_persist_ = now.mono - t.asked;
    return true;
}

// ---- the leader ------------------------------------------------------------------------------------------------------------------

// Another term, or the same one in another way: whatever was under way is void, and the newest decision has to be learned.
void Replication::follow_membership(Membership& membership) {
    Term const leads = membership.leads() ? membership.term() : 0;
    bool const alone = membership.role() == Role::alone;
    if (leads == leading_ && alone == alone_) return;
    leading_ = leads;
    alone_ = alone;
    learned_ = false;
    base_ = nullptr;
    base_committed_ = false;
    base_replaced_ = false;
    proposed_ = nullptr;
    new_cluster_ = false;
    sent_ = {};
    blocked_ = {};
    membership.unstage_decision();  // what lies in an area but wasn't named in time: the area is free again
    on_disk_ = {};
    // What was to be stored but isn't yet belongs to a term that is over.
    to_store_ = tickets_.empty() ? stored_ : tickets_.back().decision;
}

// May come before the grant that makes this node the leader: kept until then.
void Replication::on_sync(Now, sync::FollowerState const& m, Membership const&, Effects&) { follower_ = m; }

void Replication::learn_from_follower(Membership const& membership) {
    if (membership.role() != Role::joined || leading_ == 0 || learned_ || follower_.term != leading_) return;
    base_ = stored_;
    if (follower_.decision && follower_.decision->id > id_of(base_)) base_ = follower_.decision;
    if (follower_.stored > id_of(base_)) return;  // it has a newer one and didn't send it: no base to build on
    learned_ = true;
    new_cluster_ = !base_;
}

void Replication::on_loaded(Now now, event::DiskDecisionsLoaded const& e, Membership const& membership) {
    if (e.id != load_id_) return;
    load_id_ = 0;
    if (!e.ok) {
        load_after_ = now.mono + disk_retry;
        blocked_ = reasons::decision_unreadable(e.error);
        return;
    }
    vetted_ = std::max(vetted_, id_of(e.newest));
    if (stored_ && e.newest && e.newest->id > id_of(found_) && e.newest->cluster == stored_->cluster && e.newest->config->spec.has_marker) {
        found_ = e.newest;
        found_takes_vote_ = takes_vote_of(*found_, membership.self());
    }
    if (membership.role() == Role::seeking && stored_ && stored_->config->spec.has_marker) blocked_ = {};
    if (has_lost_vote() && !membership.forced()) return;
    if (membership.role() != Role::alone || leading_ == 0 || learned_) return;
    if (e.newest && e.newest->id.term > leading_ && !membership.forced()) {  // the peer has decided since: the next cycle shows its claim, and ends this one's
        load_after_ = now.mono + disk_retry;
        blocked_ = reasons::decision_superseded();
        return;
    }
    base_ = stored_;
    if (e.newest && e.newest->id > id_of(base_)) base_ = e.newest;
    learned_ = true;
    new_cluster_ = !base_;
    blocked_ = {};
}

// A node learns that it has lost its vote before it claims the disk. If it has won the disk all the same, it decides nothing.
void Replication::vet_disk(Now now, Membership& membership, Effects& out) {
    if (has_lost_vote() && membership.role() == Role::alone && !membership.by_itself()) {
        membership.step_down(now, ReasonCode::lost_vote_to_last_node, out);
        out.push_back(effect::EmergencyStop{text_of(reasons::lost_vote_to_last_node())});
    }
    if (membership.role() != Role::seeking || !stored_ || !stored_->config->spec.has_marker) return;
    bool const has_news = membership.peer_slot().newest > std::max(stored_->id, vetted_);
    if (!has_news || load_id_ != 0 || now.mono < vet_after_ || !membership.disk_usable() || membership.disk().must_read()) return;
    vet_after_ = now.mono + disk_retry;
    load_id_ = next_disk_id_++;
    out.push_back(effect::DiskLoadDecisions{load_id_, stored_->id});
}

void Replication::replace_base(DecisionPtr base) {
    base_replaced_ = true;
    if (base && base->id == id_of(base_)) base_ = std::move(base);
}

void Replication::propose(DecisionPtr decision) {
    proposed_ = decision;
    to_store_ = std::move(decision);
}

// Alone: the disk is the second store. What an operator's force committed without it follows once it is back: else it is lost with this node, and the peer and the disk go
// on from what was before. Joined, in a cluster's first decision: the disk has to know that there is one.
// What is handed down may be of an earlier term. It isn't committed by that: it is only where the next leader looks.
DecisionPtr Replication::owed_to_disk(Membership const& membership) const {
    if (membership.handing_down() && membership.disk_votes()) return acting_;
    if (proposed_) return alone_ || membership.surroundings().seed_disk ? proposed_ : nullptr;
    bool const lacks_it = alone_ && base_committed_ && (membership.disk_votes() || membership.watches_disk()) && membership.confirmed_on_disk() < base_->id;
    return lacks_it ? base_ : nullptr;
}

void Replication::place_on_disk(Now now, Membership& membership, Effects& out) {
    if (membership.staged_decision() > membership.own_slot().newest) return;  // its area is named by the next slot: a node that goes on by itself may have decided more by now
    DecisionPtr const owed = owed_to_disk(membership);
    if (!owed || id_of(stored_) < owed->id || !membership.slot_settled() || disk_store_id_ != 0 || now.mono < disk_store_after_ || on_disk_ >= owed->id) return;
    disk_store_id_ = next_disk_id_++;
    disk_storing_ = owed->id;
    std::uint8_t const area = membership.own_slot().area == 0 ? 1 : 0;  // never the one my slot names
    out.push_back(effect::DiskStoreDecision{disk_store_id_, owed, area});
}

void Replication::on_disk_stored(Now now, event::DiskDecisionStored const& e, Membership& membership) {
    if (e.id != disk_store_id_) return;
    disk_store_id_ = 0;
    if (!e.ok) {
        disk_store_after_ = now.mono + disk_retry;
        if (leading_ != 0 && !membership.handing_down() && !membership.is_last_node()) blocked_ = reasons::decision_unwritable(e.error);
        return;
    }
    blocked_ = {};
    bool const handed_down = membership.handing_down() && id_of(acting_) == disk_storing_;
    if (!handed_down && id_of(proposed_ ? proposed_ : base_) != disk_storing_) return;  // of a term or a proposal that is over: it is named by no slot
    on_disk_ = disk_storing_;
    membership.stage_decision(on_disk_, e.area);
}

void Replication::on_sync(Now now, sync::DecisionStored const& m, Membership const& membership) {
    if (membership.role() != Role::joined || leading_ == 0 || m.term != leading_ || !proposed_ || m.id != proposed_->id) return;
    if (id_of(stored_) >= proposed_->id) commit(now, proposed_);
}

void Replication::commit(Now, DecisionPtr const& d) {
    DecisionPtr const kept = d;
    acting_ = base_ = kept;
    base_committed_ = true;
    confirmed_ = true;
    blocked_ = {};
    committed_now_ = kept->id;
    proposed_ = nullptr;
    new_cluster_ = false;
}

DecisionId Replication::committed_now() { return std::exchange(committed_now_, DecisionId{}); }

// ---- the follower ------------------------------------------------------------------------------------------------------------------

void Replication::on_sync(Now, sync::StoreDecision const& m, Membership const& membership, Effects&) {
    bool const mine = membership.role() == Role::joined && !membership.leads() && m.term == membership.term() && m.decision &&
                      m.decision->id.term == m.term;
    if (!mine) return;
    if (m.decision->id > id_of(to_store_)) to_store_ = m.decision;
    if (m.decision->id <= id_of(stored_)) acknowledged_ = {};  // it asks again: answer again
}

void Replication::tell_peer(Membership const& membership, bool sync_up, Effects& out) {
    if (membership.role() != Role::joined || !sync_up) return;
    Term const term = membership.term();
    if (leading_ != 0) {
        bool const due = proposed_ && id_of(stored_) >= proposed_->id && sent_ != proposed_->id;
        bool const disk_first = membership.surroundings().seed_disk && !membership.seeded();
        if (due && !disk_first) {
            sent_ = proposed_->id;
            out.push_back(effect::SendSync{sync::StoreDecision{term, proposed_}});
        }
        return;
    }
    if (told_term_ != term) {
        told_term_ = term;
        acknowledged_ = {};
        out.push_back(effect::SendSync{sync::FollowerState{term, id_of(stored_), stored_, store_}});
    }
    // What the leader of this term has stored and this node has stored, too, is committed.
    if (stored_ && stored_->id.term == term && acknowledged_ != stored_->id) {
        acknowledged_ = stored_->id;
        acting_ = stored_;
        confirmed_ = true;
        out.push_back(effect::SendSync{sync::DecisionStored{term, stored_->id}});
    }
}

// ---- every step --------------------------------------------------------------------------------------------------------------------

// Only heartbeats pass. A decision of this term that both have stored is committed all the same, and whoever waited to be told so would never start
// anything again (tests/traces/seeds/21). A heartbeat of this term says what DecisionStored would: its `newest` is durable.
void Replication::count_what_both_have(Now now, Membership const& membership) {
    Term const term = membership.term();
    if (membership.role() != Role::joined || membership.surroundings().can_talk || id_of(stored_).term != term) return;
    bool const may_start = confirmed_ && acting_->id.term == term;
    if (may_start && (acting_->id == stored_->id || needs_another(*stored_, *acting_))) return;  // what serves had better go on
    if (leading_ == 0) {  // the leader stored it before it sent it
        acting_ = stored_;
        confirmed_ = true;
        return;
    }
    Heartbeat const& follower = membership.peer();
    if (follower.role != Role::joined || follower.own != term || follower.newest.term != term) return;
    if (follower.newest == id_of(acting_)) confirmed_ = true;  // found in the store, by a worker that goes on
    on_sync(now, sync::DecisionStored{term, follower.newest}, membership);
}

void Replication::advance(Now now, Membership& membership, bool sync_up, Effects& out) {
    vet_disk(now, membership, out);
    follow_membership(membership);
    if (membership.disks_seen() != disks_seen_) {
        disks_seen_ = membership.disks_seen();
        on_disk_ = {};
    }
    learn_from_follower(membership);
    if (leading_ != 0 && alone_ && !learned_ && membership.by_itself() && (load_id_ == 0 || !membership.disk_answers(now))) {
        base_ = stored_;  // nobody else stored any, or the operator was shown what the disk may know beyond it
        if (membership.forced() && found()) base_ = found_;
        learned_ = true;
        new_cluster_ = !base_;
    }
    if (leading_ != 0 && alone_ && !learned_ && load_id_ == 0 && now.mono >= load_after_ && membership.disk_votes()) {
        load_id_ = next_disk_id_++;
        out.push_back(effect::DiskLoadDecisions{load_id_, id_of(stored_)});
    }
    persist_what_is_owed(now, membership, out);
    place_on_disk(now, membership, out);
    tell_peer(membership, sync_up, out);
    count_what_both_have(now, membership);
    if (DecisionId const waits = proposed_ && sent_ == proposed_->id ? sent_ : DecisionId{}; waits != unanswered_) unanswered_ = waits, unanswered_since_ = now.mono;
    if (alone_ && proposed_ && id_of(stored_) >= proposed_->id && (membership.by_itself() || membership.confirmed_on_disk() >= proposed_->id)) commit(now, proposed_);
}

}  // namespace clusterd
