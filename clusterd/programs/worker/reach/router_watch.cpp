#include "clusterd/programs/worker/reach/router_watch.hpp"

#include "clusterd/platform/net/routes.hpp"

#include <net/if.h>

#include <array>
#include <utility>

namespace clusterd {
namespace {

constexpr Duration router_search_interval = std::chrono::minutes(1);
constexpr Duration router_answer_lifetime = std::chrono::seconds(130);  // Two of the slowest rounds.

}  // namespace

bool RouterWatch::decides_who_goes_first() const {
    return node_.spec().quorum_disk.has_value();
}

void RouterWatch::note_joined() {
    end_silence();
    searched_at_ = long_ago;
}

// Only the silence of a router that usually answers means anything.
void RouterWatch::note_parted(Instant now) {
    if (!is_prompt_ || !decides_who_goes_first()) return;
    ask_until(now + node_.timing().permit);
    queue_.dispatch(event::RouterSilence{true});
}

void RouterWatch::begin_round(Instant now) {
    if (searched_at_ <= now - router_search_interval) find_router(now);
    has_answered_in_round_ = false;
    if (pinger_) ping();
}

void RouterWatch::end_round(event::ReachObserved& round) {
    using Router = event::ReachObserved::Router;
    round.router_is_prompt = is_prompt_ = answered_promptly_at_ > loop_.now().mono - router_answer_lifetime;
    if (std::exchange(is_another_router_, false) || !pinger_) return;  // The core forgets what the former router did.
    round.router = has_answered_in_round_ ? Router::answers : Router::silent;
}

// A node that is cut off may lose its route together with its lease, so the last router stays until there is another.
void RouterWatch::find_router(Instant now) {
    searched_at_ = now;
    auto const route = net::find_default_route();
    std::array<char, IF_NAMESIZE> interface{};
    if (!route || !route->gateway || ::if_indextoname(static_cast<unsigned>(route->link), interface.data()) == nullptr) return;
    std::pair<std::string, std::string> const found{interface.data(), format_address(*route->gateway)};
    is_another_router_ = pinger_ && router_ != found;
    router_ = found;
    // The core's step must not run inside the pinger, because it may replace the pinger.
    pinger_ = std::make_unique<Pinger>(loop_, found.first, std::vector{found.second}, 1,
                                       [this] { loop_.post([this] { take_answer(); }); });
}

void RouterWatch::ask_until(Instant end) {
    if (loop_.now().mono >= end) return end_silence();
    ping();
    next_ping_ = loop_.at(pinged_at_ + node_.timing().heartbeat, [this, end] { ask_until(end); });
}

void RouterWatch::ping() {
    pinged_at_ = loop_.now().mono;
    pinger_->assume(false);  // It reports only an answer that ends a silence.
    pinger_->ping();
}

// The pinger accepts an answer only to its latest ping, so a router that is slower than a heartbeat is of no use in a race.
void RouterWatch::take_answer() {
    Instant const now = loop_.now().mono;
    has_answered_in_round_ = true;
    if (now - pinged_at_ < node_.timing().heartbeat) answered_promptly_at_ = now;
    end_silence();
}

void RouterWatch::end_silence() {
    if (std::exchange(next_ping_, nullptr)) queue_.dispatch(event::RouterSilence{false});
}

}  // namespace clusterd
