#include "resources/replication/write_proof.hpp"

#include "clusterd/core/model/copy_orders.hpp"
#include "clusterd/core/model/copy_proof.hpp"
#include "resources/replication/detached_work.hpp"

#include <fmt/format.h>

#include <sstream>
#include <utility>

namespace clusterd {
namespace {

constexpr Duration busy_proof_interval = std::chrono::minutes(1);
// A write to an idle server can cause a checkpoint, and a further file in the log's archive.
constexpr Duration idle_proof_interval = std::chrono::hours(1);
constexpr Duration test_write_patience = std::chrono::seconds(3);
// After this time, a write that is only received counts. It is part of a backlog, which a promotion applies first.
constexpr Duration proof_replay_patience = std::chrono::seconds(3);
constexpr Duration proof_answer_patience = std::chrono::seconds(15);

std::string answer_to_proof(std::string const& question, LogPosition const& received, std::uint64_t applied) {
    std::int64_t number = 0;
    LogPosition target;
    if (!(std::istringstream(question) >> number >> target.offset >> target.history)) return "ready";
    if (!received.reaches(target)) return question + " missing";
    return question + (applied >= target.offset ? " applied" : " received");
}

}  // namespace

// The position is read after the write has ended. A primary that cannot write gives no proof.
void WriteProof::before_look() {
    if (!has_result(writing_)) return;
    bool const succeeded = static_cast<bool>(writing_.get());
    if (step_ == Step::writing) step_ = succeeded ? Step::written : Step::idle;
}

void WriteProof::begin_if_due(Instant now, bool for_move, std::uint64_t changes) {
    if (began_ == forever) began_ = now;
    bool const move_begins = !std::exchange(for_move_, for_move) && for_move;
    bool const is_busy = changes != changes_;
    if (!move_begins && (step_ != Step::idle || now - began_ < (is_busy ? busy_proof_interval : idle_proof_interval))) return;
    began_ = now;
    step_ = is_busy && !move_begins ? Step::written : Step::writing;  // The clients' writes serve as well.
    if (step_ == Step::writing && !writing_.valid()) writing_ = write_();
}

// A replica that has not confirmed the write is merely behind, which the core measures itself.
void WriteProof::judge(Instant now, std::string const& answer, CopyState& state) {
    if (answer == question_ + " applied" || (answer == question_ + " received" && now - began_ >= proof_replay_patience)) {
        step_ = Step::idle;
        return;
    }
    state.attributes[write_proof_key] = question_;
    if (state.acknowledged.value_or(0) >= target_.offset) confirmed_at_ = std::min(confirmed_at_, now);
    bool const is_overdue = confirmed_at_ != forever && now - confirmed_at_ >= proof_answer_patience;
    if (!is_overdue || (!for_move_ && answer != question_ + " missing")) return;
    state.acknowledged.reset();
    state.message = "the replica does not show a write that it has confirmed";
}

void WriteProof::complete(Instant now, CopyView const& cluster, CopyProgress const& progress, CopyState& state) {
    std::string const of_peer = cluster.peer ? copy_property(cluster.peer->attributes, write_proof_key) : "";
    if (state.streaming)
        state.attributes[write_proof_key] =
            answer_to_proof(progress.withholds_proof ? "" : of_peer, state.position, progress.applied);
    if (state.role != CopyRole::primary || of_peer.empty()) {
        step_ = Step::idle;
        for_move_ = false;
        return;
    }
    begin_if_due(now, cluster.properties.contains(proof_wanted_key), progress.changes);
    if (step_ == Step::writing && now - began_ >= test_write_patience) step_ = Step::idle;
    if (step_ == Step::written) {
        step_ = Step::asking;
        changes_ = progress.changes;
        target_ = state.position;
        question_ = fmt::format("{} {} {}", now.ns, target_.offset, target_.history);
        confirmed_at_ = forever;
    }
    if (step_ == Step::asking) judge(now, of_peer, state);
    if (!for_move_ || step_ != Step::idle) state.attributes[copy_unproven_key] = "1";
}

}  // namespace clusterd
