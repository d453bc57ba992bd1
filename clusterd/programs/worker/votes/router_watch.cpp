#include "clusterd/programs/worker/votes/router_watch.hpp"

#include "clusterd/platform/net/routes.hpp"

#include <net/if.h>

#include <array>
#include <utility>

namespace clusterd {
namespace {

constexpr Duration router_test_interval = std::chrono::minutes(1);
constexpr Duration router_answer_lifetime = 2 * router_test_interval + std::chrono::seconds(10);

}  // namespace

void RouterWatch::after_step(Instant now) {
    auto const& disk = node_.spec().quorum_disk;
    if (!disk || is_witness(*disk)) return;
    bool const was_joined = std::exchange(is_joined_, node_.resume_state().role == Role::joined);
    if (is_joined_) {
        end_silence();
        if (!was_joined || tested_at_ <= now - router_test_interval) test_router(now);
    } else if (was_joined && pinger_ && answered_at_ > now - router_answer_lifetime) {
        ask_until(now + node_.timing().permit);
        queue_.dispatch(event::RouterSilence{true});
    }
}

// Only the silence of a router that usually answers means anything.
void RouterWatch::test_router(Instant now) {
    tested_at_ = now;
    auto const route = net::find_default_route();
    std::array<char, IF_NAMESIZE> interface{};
    if (!route || !route->gateway || ::if_indextoname(static_cast<unsigned>(route->link), interface.data()) == nullptr)
        return pinger_.reset();
    // The core's step must not run inside the pinger, because it may replace the pinger.
    pinger_ = std::make_unique<Pinger>(loop_, interface.data(), std::vector{format_address(*route->gateway)}, 1,
                                       [this] { loop_.post([this] { take_answer(); }); });
    ping();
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

// The pinger accepts an answer only to its latest ping, so a router that is slower than a heartbeat is of no use.
void RouterWatch::take_answer() {
    Instant const now = loop_.now().mono;
    if (now - pinged_at_ < node_.timing().heartbeat) answered_at_ = now;
    end_silence();
}

void RouterWatch::end_silence() {
    if (std::exchange(next_ping_, nullptr)) queue_.dispatch(event::RouterSilence{false});
}

}  // namespace clusterd
