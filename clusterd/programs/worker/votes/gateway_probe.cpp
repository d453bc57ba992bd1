#include "clusterd/programs/worker/votes/gateway_probe.hpp"

#include "clusterd/core/model/third_vote.hpp"

#include <utility>

namespace clusterd {
namespace {

constexpr Duration gateway_ping_pause = std::chrono::seconds(10);
constexpr Duration longest_rate_limit_gap = std::chrono::seconds(3);
constexpr Duration dead_gateway_solicit_interval = std::chrono::seconds(1);

}  // namespace

// The pinger accepts an answer only to its latest ping, so an answer always belongs to `pinged_in_`.
GatewayProbe::GatewayProbe(Loop& loop, std::string const& gateway, std::function<void(Instant)> answered)
    : loop_(loop),
      answered_(std::move(answered)),
      pinger_(loop, "", {gateway}, 1,
              [this] {
                  ping_answered_in_ = pinged_in_;
                  solicits_first_until_ = long_ago;
                  take_answer(pinged_in_);
              }),
      solicitor_(loop, [this] {
          if (pinged_in_ == solicited_in_ && ping_answered_in_ != pinged_in_)
              solicits_first_until_ = solicited_in_ + gateway_ping_pause;
          take_answer(solicited_in_);
      }) {}

void GatewayProbe::begin(Round round) {
    round_ = std::move(round);
    bool const solicits_first = round_.path && round_.began < solicits_first_until_ && !pings_ended_with_heartbeats();
    second_method_ = loop_.at(round_.began + gateway_probe_interval(round_.timing) / 2,
                              [this, solicits_first] { solicits_first ? ping() : solicit(); });
    solicits_first ? solicit() : ping();
}

void GatewayProbe::ping() {
    pinged_in_ = round_.began;
    pinger_.assume(false);  // It reports only an answer that ends a silence.
    pinger_.ping();
}

void GatewayProbe::solicit() {
    Instant const now = round_.began;
    if (!round_.path || (pings_ended_with_heartbeats() && ping_answered_in_ < now - longest_rate_limit_gap)) return;
    // Requests for a dead router are broadcasts, and a joined node can do without most of them.
    bool const needless = round_.parted_at == forever && answered_in_ < now - round_.timing.permit;
    if (needless && solicited_in_ > now - dead_gateway_solicit_interval) return;
    solicited_in_ = now;
    solicitor_.ask(*round_.path);
}

// That points to a firewall on this node, which lets ARP pass but keeps the clients out.
bool GatewayProbe::pings_ended_with_heartbeats() const {
    if (round_.parted_at == forever || ping_answered_in_ > round_.parted_at) return false;
    return ping_answered_in_ >= round_.parted_at - round_.timing.suspect - 3 * gateway_probe_interval(round_.timing);
}

void GatewayProbe::take_answer(Instant asked_in) {
    if (asked_in <= answered_in_) return;
    answered_in_ = asked_in;
    if (asked_in == round_.began) second_method_.reset();
    answered_(asked_in);
}

}  // namespace clusterd
