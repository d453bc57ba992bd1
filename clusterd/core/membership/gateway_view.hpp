// What this node has learned from probing the gateway, and from asking who has the groups' addresses.
#pragma once

#include "clusterd/core/model/events.hpp"

#include <map>
#include <set>
#include <string>

namespace clusterd {

class GatewayView {
public:
    // When the newest probe that the gateway has answered was sent.
    Instant answered() const { return answered_; }
    void note_answer(Instant sent, Timing const& timing);
    bool answers(Now now, Timing const& timing) const;
    // The gateway answers, but has for some time not answered every round of a whole permit, as a takeover requires.
    bool unsteady(Timing const& timing) const;

    // Takes a finished round of probes. Returns true if unanswered_groups() has changed.
    bool note_round(event::AddressesProbed const& round, Timing const& timing);
    void forget_rounds();
    // The groups whose addresses have been silent for so long that an owner without the gateway has lost its permit.
    // The result is null if there is no recent round.
    std::set<std::string> const* unanswered_groups(Now now, Timing const& timing) const;
    // The group has been silent for a third of that time.
    bool falls_silent(std::string const& group, Now now, Timing const& timing) const;

private:
    Instant answered_ = long_ago;
    Instant gapless_since_ = long_ago;
    Instant steady_at_ = long_ago;
    Instant last_round_ = long_ago;
    std::map<std::string, Instant> silent_since_;
    std::set<std::string> unanswered_;
};

}  // namespace clusterd
