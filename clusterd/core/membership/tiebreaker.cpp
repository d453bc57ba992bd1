// See tiebreaker.hpp.
#include "clusterd/core/membership/tiebreaker.hpp"

namespace clusterd {

void Tiebreaker::observe(Facts const& facts, Role role, Term joined, bool may_run) {
    if (facts.kind != kind()) memory_ = {.gave_up_in = memory_.gave_up_in, .kind = static_cast<std::uint8_t>(facts.kind)};
    if (facts.gives_up_vote && role != Role::alone) memory_.gave_up_in = joined;
    if (facts.kind == Kind::none) return;
    // The peer may have stored that it is the only vote, even if a new worker on this node no longer wants to leave.
    if (role != Role::alone && joined != 0 && joined == memory_.gave_up_in && (role == Role::joined || facts.gives_up_vote))
        return forget_rights();
    bool const in_step = role == Role::joined && facts.settled;
    if (in_step) memory_.apart = false;
    if (in_step || role == Role::alone) memory_.current = memory_.unbroken = true;
    if (!may_run) memory_.unbroken = false;
}

}  // namespace clusterd
