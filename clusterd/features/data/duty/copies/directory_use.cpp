#include "clusterd/features/data/duty/copies/directory_use.hpp"

#include <algorithm>
#include <utility>

namespace clusterd::copying {
namespace {

constexpr Duration last_copy_patience = std::chrono::seconds(30);
constexpr Duration repeat_mark_after = std::chrono::seconds(2);
constexpr Duration recheck_after = std::chrono::milliseconds(100);  // The end of a permit is not announced.

std::string const* mark_in(CopyFacts const& facts) {
    return facts.peer_mark ? &*facts.peer_mark : nullptr;
}

}  // namespace

void DirectoryUse::begin(std::int64_t serial, Reply reply) {
    answer({.error = "the request was overtaken by a start"});
    phase_ = Phase::preparing;
    serial_ = serial;
    reply_ = std::move(reply);
    is_equal_ = false;
    mark_requested_ = long_ago;
    bound_.forget();
}

LeaseAnswer DirectoryUse::renew(CopyFacts const& facts, Duration remaining) {
    if (phase_ == Phase::idle) {
        phase_ = Phase::running;
        is_equal_ = false;
        if (remaining > Duration{}) bound_.inherit_lease(facts.now + remaining);
    }
    Instant end = bound_.lease_end(facts.now, mark_in(facts));
    if (!facts.storage_is_abandoned) end = std::max(end, bound_.lease_end_in_stall(facts.now, facts.stalled_since));
    return {.lease_ms = std::max<std::int64_t>(0, to_ms(end - facts.now))};
}

void DirectoryUse::finish(CopyFacts const& facts, std::int64_t serial, LeaseRequest const& request, Reply reply) {
    // The probe after a boot must not wait until both nodes have read all files.
    if (phase_ == Phase::idle && request.remaining_ms <= 0 && !facts.is_leaving) return reply({});
    answer({.error = "the request was overtaken by a stop"});
    reply_ = std::move(reply);
    // A stop that fails would end in a failover, so the mark must still fit into the driver's time.
    Instant const until = facts.now + std::min<Duration>(last_copy_patience, std::chrono::milliseconds(request.patience_ms / 2));
    last_copy_until_ = phase_ == Phase::finishing ? std::min(last_copy_until_, until) : until;
    if (phase_ == Phase::finishing) return;
    awaits_stop_record_ = phase_ == Phase::running && !facts.has_peer;
    phase_ = Phase::finishing;
    serial_ = serial;
    mark_requested_ = long_ago;
}

void DirectoryUse::take(CopyFacts const& facts, CopyNote const& note) {
    if (note.serial < serial_) return;
    if (note.news == CopyNews::stopped) awaits_stop_record_ = false;
    if (note.news == CopyNews::sent) return take_moment(facts, note);
    if (phase_ == Phase::preparing && note.news == CopyNews::unusable) return end(note.text);
    if (phase_ == Phase::preparing && note.news == CopyNews::prepared) {
        phase_ = Phase::running;
        // An absent peer may have run the group since the handover.
        if (note.is_closed && facts.has_peer) bound_.peer_has_stored(facts.now);
    }
    if (phase_ == Phase::finishing && note.news == CopyNews::nothing_to_send) end();
    if (phase_ == Phase::finishing && note.news == CopyNews::failed) last_copy_until_ = long_ago;
}

void DirectoryUse::take_moment(CopyFacts const& facts, CopyNote const& note) {
    bound_.peer_has_stored(Instant{note.at_ns});
    is_equal_ = note.is_closed && !is_in_use();
    if (!facts.peer_mark || !facts.is_owner) return;
    if (!is_equal_ && !(phase_ == Phase::running && bound_.peer_has_caught_up(facts.now))) return;
    bound_.withdrawal_requested();
    mark_requested_ = long_ago;
    orders_.withdraw(*facts.peer_mark);
}

Instant DirectoryUse::advance(CopyFacts const& facts) {
    bool const is_elsewhere = !facts.is_owner && !facts.is_arriving;
    if (is_elsewhere || !facts.has_peer) is_equal_ = false;
    if (is_elsewhere) bound_.forget();
    if (phase_ == Phase::idle) return forever;
    if (phase_ == Phase::finishing) return is_elsewhere ? (end(), forever) : advance_finishing(facts);
    if (is_elsewhere || (reply_ && !facts.has_permit)) {
        end("this node may not run the group any longer");
        return forever;
    }
    if (reply_ && facts.storage_is_abandoned) {
        end("this node's storage does not work");
        return forever;
    }
    return phase_ == Phase::running ? advance_running(facts) : facts.now + recheck_after;
}

Instant DirectoryUse::advance_running(CopyFacts const& facts) {
    bool const is_covered = bound_.is_covered_by(mark_in(facts));
    if (is_covered || facts.now < bound_.mark_due()) {
        answer({.lease_ms = to_ms(bound_.lease_end(facts.now, mark_in(facts)) - facts.now)});
        return is_covered ? forever : bound_.mark_due();
    }
    return request_mark(facts, reply_ ? "the data starts from another state than that copy has" : "its copy has fallen behind");
}

// Without a permit or working storage, the stop is part of a failover, which the lease has bounded.
Instant DirectoryUse::advance_finishing(CopyFacts const& facts) {
    bool const is_failover = !facts.has_permit || (facts.storage_is_abandoned && facts.now >= last_copy_until_);
    if (is_equal_ || is_failover || bound_.is_covered_by(mark_in(facts))) {
        // clusterd may exit next. Without the job's record of this stop, the standby would preserve files as after a power cut.
        if (awaits_stop_record_ && !is_failover && !facts.has_peer && facts.now < last_copy_until_)
            return facts.now + recheck_after;
        end();
        return forever;
    }
    if (!facts.has_peer || facts.peer_mark || facts.now >= last_copy_until_) request_mark(facts, "it did not get the last copy");
    return facts.now + recheck_after;
}

Instant DirectoryUse::request_mark(CopyFacts const& facts, std::string const& why) {
    if (!facts.is_owner || !facts.has_permit) return facts.now + recheck_after;
    if (facts.now - mark_requested_ >= repeat_mark_after) {
        mark_requested_ = facts.now;
        bound_.mark_requested(orders_.mark(why));
    }
    return reply_ ? facts.now + recheck_after : mark_requested_ + repeat_mark_after;
}

std::optional<Duration> DirectoryUse::standby_age(Instant now) const {
    if (is_equal_) return Duration{};
    return bound_.stored_moment() == long_ago ? std::nullopt : std::optional(now - bound_.stored_moment());
}

void DirectoryUse::answer(LeaseAnswer const& answer) {
    if (Reply const reply = std::exchange(reply_, {})) reply(answer);
}

void DirectoryUse::end(std::string error) {
    phase_ = Phase::idle;
    answer({.error = std::move(error)});
}

}  // namespace clusterd::copying
