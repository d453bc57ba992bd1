// Compares a fence device's report that the peer is off with the peer's heartbeats (protocol.md, "Takeover").
#pragma once

#include "clusterd/core/model/ids.hpp"
#include "clusterd/core/model/time.hpp"

namespace clusterd {

// The latest heartbeat that has arrived.
struct SignOfLife {
    Incarnation incarnation = 0;
    Instant at = long_ago;
};

struct OffReport {
    Incarnation asked_about = 0;  // The incarnation that had been heard last when the device was called.
    Instant at = long_ago;        // When the device answered.
};

enum class OffVerdict : std::uint8_t {
    silent,        // Nothing has arrived for the `suspect` time.
    restarted,     // Another incarnation is running, so the report is out of date.
    undecided,     // The latest heartbeat may have been sent before the power went off.
    contradicted,  // The same incarnation is still running.
};

OffVerdict judge_off_report(OffReport const& report, SignOfLife const& latest, Instant now, Duration suspect);

}  // namespace clusterd
