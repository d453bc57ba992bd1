// What a grant says about the pace of heartbeats (protocol.md, "The pace of heartbeats").
#pragma once

#include "clusterd/core/model/heartbeat.hpp"

#include <cstdint>

namespace clusterd {

struct Cue {
    // An exchange consists of a call, an answer and a confirmation, and gives both nodes a whole permit.
    enum class Turn : std::uint8_t { none, call, answer, confirmation };

    Turn turn = Turn::none;
    bool willing = false;  // The sender would rest after an exchange.

    bool is_reply() const { return turn == Turn::answer || turn == Turn::confirmation; }
    bool announces_rest() const { return willing && is_reply(); }
    bool operator==(Cue const&) const = default;
};

// A cue travels in the time of an empty greeting.
inline Echo greeting_with(Cue cue) {
    return {.incarnation = 0, .sent = Instant{static_cast<std::int64_t>(cue.turn) + (cue.willing ? 4 : 0)}};
}

inline Cue cue_of(Heartbeat const& heartbeat) {
    if (heartbeat.greeting.incarnation != 0) return {};
    std::int64_t const bits = heartbeat.greeting.sent.ns;
    return {.turn = static_cast<Cue::Turn>(bits & 3), .willing = (bits & 4) != 0};
}

}  // namespace clusterd
