// Tests in each round whether the gateway answers: by ping, or by ARP or neighbour discovery if pings go unanswered.
//
// A round uses the second method only if the first has no answer after half of the round. Needless pings would use up a router's
// rate limit, which a <network> may depend on, and switches limit the rate of ARP.
#pragma once

#include "clusterd/adapters/link/pinger.hpp"
#include "clusterd/adapters/link/router_solicitor.hpp"

#include <functional>
#include <optional>
#include <string>

namespace clusterd {

class GatewayProbe {
public:
    struct Round {
        Instant began = long_ago;
        Timing timing;
        std::optional<RouterSolicitor::Path> path;  // It is empty unless the gateway is in a subnet of this node.
        Instant parted_at = forever;                // When the node ceased to be joined; `forever` while it is joined.
    };
    // `answered` gets the beginning of the round, at most once for each round.
    GatewayProbe(Loop& loop, std::string const& gateway, std::function<void(Instant)> answered);

    void begin(Round round);
    Pinger const& pinger() const { return pinger_; }

private:
    void ping();
    void solicit();
    void take_answer(Instant asked_in);
    bool pings_ended_with_heartbeats() const;

    Loop& loop_;
    std::function<void(Instant)> answered_;
    Pinger pinger_;
    RouterSolicitor solicitor_;
    Round round_;
    Loop::HandlePtr second_method_;
    // Each of these is the beginning of a round.
    Instant pinged_in_ = long_ago, solicited_in_ = long_ago, ping_answered_in_ = long_ago, answered_in_ = long_ago;
    Instant solicits_first_until_ = long_ago;
};

}  // namespace clusterd
