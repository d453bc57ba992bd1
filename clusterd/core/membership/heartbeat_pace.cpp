// See heartbeat_pace.hpp.
#include "clusterd/core/membership/heartbeat_pace.hpp"

#include <utility>

namespace clusterd {
namespace {

constexpr int calm_heartbeats_before_rest = 50;
constexpr int least_heartbeats_in_suspect = 5;

}  // namespace

// A rest can delay the suspicion by one heartbeat. Fencing and the gateway's probes begin with the suspicion, and would be late
// too.
bool allows_rests(Spec const& spec, Timing const& timing) {
    bool const takes_over_by_time = spec.tiebreaker.kind == TiebreakerSpec::Kind::none && spec.fences.empty();
    return takes_over_by_time && timing.wait == Duration{0} && timing.suspect >= least_heartbeats_in_suspect * timing.heartbeat;
}

bool HeartbeatPace::observe(Instant now, News const& news) {
    if (news == news_) return false;
    if (std::exchange(news_, news).joined_in != news.joined_in) return start_anew(now);
    disturb(now);
    return skipped_ != long_ago;
}

bool HeartbeatPace::start_anew(Instant now) {
    disturb(now);
    owed_ = Cue::Turn::none;
    peer_willing_ = awaits_reply_ = false;
    return std::exchange(skipped_, long_ago) != long_ago;
}

bool HeartbeatPace::is_willing(Instant now, Timing const& timing) const {
    return news_.joined_in != 0 && news_.may_rest && now >= calm_since_ + calm_heartbeats_before_rest * timing.heartbeat;
}

std::optional<Instant> HeartbeatPace::hear(Instant now, Heartbeat const& grant, Timing const& timing) {
    Cue const cue = cue_of(grant);
    bool const rested = has_rested(now, timing);
    bool const follows_gap = grant.sent > std::exchange(peer_sent_, grant.sent) + timing.heartbeat * 7 / 4;
    if (follows_gap && !rested) disturb(now);
    peer_willing_ = cue.willing;
    if (cue.turn == Cue::Turn::call) owed_ = Cue::Turn::answer;
    if (cue.turn == Cue::Turn::answer && !owes_heartbeat()) owed_ = Cue::Turn::confirmation;
    if (cue.turn == Cue::Turn::none && rested && !awaits_reply_) owed_ = Cue::Turn::call;  // The peer does not rest.
    if (!cue.is_reply() || now - grant.echo.sent >= timing.heartbeat / 2) return std::nullopt;
    return complete_exchange(now, grant.echo.sent, timing);
}

// The first node calls one round trip early, so that the next grants are on time. The second node waits for that call.
Instant HeartbeatPace::complete_exchange(Instant now, Instant echoed, Timing const& timing) {
    bool const rests = is_willing(now, timing) && peer_willing_;
    awaits_reply_ = false;
    skipped_ = rests ? echoed + timing.heartbeat : long_ago;
    Instant const due = echoed + (rests ? 2 : 1) * timing.heartbeat;
    return calls_first_ ? due - (now - echoed) : due + timing.heartbeat / 4;
}

Cue HeartbeatPace::send(Instant now, Timing const& timing) {
    Cue::Turn turn = std::exchange(owed_, Cue::Turn::none);
    if (turn == Cue::Turn::none) {
        if (awaits_reply_) disturb(now);
        bool const begins = calls_first_ && peer_willing_ && is_willing(now, timing);
        if (begins || has_rested(now, timing)) turn = Cue::Turn::call;
    }
    if (turn != Cue::Turn::confirmation) awaits_reply_ = turn != Cue::Turn::none;
    return {.turn = turn, .willing = is_willing(now, timing)};
}

}  // namespace clusterd
