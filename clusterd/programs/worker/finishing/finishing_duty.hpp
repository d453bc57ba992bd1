// The duty `finish`: performs effect::FinishConnections together with the peer. See "Finishing connections" in
// docs/internals/protocol.md.
#pragma once

#include "clusterd/duties/duty.hpp"

namespace clusterd {
class ConnectionKeeper;
class Enforcement;
class EventQueue;
}  // namespace clusterd

namespace clusterd::finishing {

// No other duty may use these parts, so they are not in DutyContext.
struct WorkerParts {
    EventQueue& queue;
    Enforcement& enforcement;
    ConnectionKeeper& keeper;
};

std::unique_ptr<Duty> make_finishing_duty(DutyContext const& context, DutyPost& post, WorkerParts parts);

}  // namespace clusterd::finishing
