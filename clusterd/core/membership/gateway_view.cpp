// See gateway_view.hpp.
#include "clusterd/core/membership/gateway_view.hpp"

#include "clusterd/core/model/third_vote.hpp"

#include <algorithm>
#include <utility>

namespace clusterd {
namespace {

// After a longer time without a probe, for example because this process was frozen, earlier results say nothing.
Duration longest_probe_gap(Timing const& timing) {
    return 3 * gateway_probe_interval(timing);
}

Duration steadiness_period(Timing const& timing) {
    return std::max<Duration>(std::chrono::seconds(5), 4 * timing.permit);
}

}  // namespace

void GatewayView::note_answer(Instant sent, Timing const& timing) {
    if (sent <= answered_) return;
    if (answered_ <= sent - 2 * gateway_probe_interval(timing)) gapless_since_ = sent;
    bool const was_absent = answered_ < sent - steadiness_period(timing) / 2;
    if (was_absent || gapless_since_ <= sent - timing.permit) steady_at_ = sent;
    answered_ = sent;
}

bool GatewayView::unsteady(Timing const& timing) const {
    return answered_ - steady_at_ > steadiness_period(timing);
}

// A round is reported when the next one begins. The claim must not lapse while late rounds can still complete the silence.
bool GatewayView::falls_silent(std::string const& group, Now now, Timing const& timing) const {
    auto const since = silent_since_.find(group);
    if (since == silent_since_.end() || last_round_ < now.mono - 2 * longest_probe_gap(timing)) return false;
    return last_round_ - since->second >= timing.permit / 3;
}

bool GatewayView::answers(Now now, Timing const& timing) const {
    return answered_ > now.mono - std::min(longest_probe_gap(timing), timing.permit - timing.kill);
}

bool GatewayView::note_round(event::AddressesProbed const& round, Timing const& timing) {
    std::map<std::string, Instant> before = std::exchange(silent_since_, {});
    if (last_round_ < round.sent - longest_probe_gap(timing)) before.clear();
    last_round_ = round.sent;
    std::set<std::string> unanswered;
    // A node that is cut off itself gets no answer for any address, so a round counts only if its ping was answered.
    if (answered_ >= round.sent) {
        for (std::string const& group : round.silent_groups) {
            Instant const since = silent_since_[group] = before.try_emplace(group, round.sent).first->second;
            if (round.sent - since >= timing.permit_with_drift()) unanswered.insert(group);
        }
    }
    return std::exchange(unanswered_, unanswered) != unanswered;
}

void GatewayView::forget_rounds() {
    last_round_ = long_ago;
    silent_since_.clear();
    unanswered_.clear();
}

std::set<std::string> const* GatewayView::unanswered_groups(Now now, Timing const& timing) const {
    return last_round_ > now.mono - longest_probe_gap(timing) ? &unanswered_ : nullptr;
}

}  // namespace clusterd
