// The decisions of the privileged process. It issues the one-time tokens, exchanges each for a credential, and performs a call
// only if the call has a valid credential. It does not trust the network-facing process for the user or the role. Thread-safe.
#pragma once

#include "clusterd/programs/console/access/sessions.hpp"
#include "clusterd/programs/console/cluster/call_encoding.hpp"

namespace clusterd::console {

class Gatekeeper {
public:
    static constexpr auto token_lifetime = std::chrono::minutes(15);

    // Every token stands for `caller`.
    Gatekeeper(Cluster& cluster, Identity caller) : cluster_(cluster), caller_(std::move(caller)) {}

    std::string new_token(Clock::time_point now) { return tokens_.open(caller_, now); }
    Answer answer(SignedCall const& message, Clock::time_point now);

private:
    Cluster& cluster_;
    Identity const caller_;
    Sessions tokens_{{.lifetime = token_lifetime}};
    // The network-facing process ends idle sessions, because only it sees whether a page is open.
    Sessions credentials_{{.idle = SessionLimits().lifetime, .per_user = SessionLimits().total}};
};

}  // namespace clusterd::console
