// A hash of what the two cores did in a simulated run. Two builds with equal digests behaved alike (tests/sim/compare).
//
// It covers the time, order and type of all effects, permits, actions, and the kinds and outcomes of events and commands.
// It leaves out all text for people, so rewording a message does not change it.
#pragma once

#include "clusterd/core/model/events.hpp"

#include <cstdint>

namespace clusterd::sim {

class Digest {
public:
    void add_step(std::int64_t time, NodeIndex node, Effects const& effects) {
        for (Effect const& each : effects) {
            add(time);
            add(node);
            add(each.index());
            add_fields(each);
        }
    }
    [[nodiscard]] std::uint64_t value() const { return value_; }

private:
    template <class Number>
    void add(Number number) {
        value_ = (value_ ^ static_cast<std::uint64_t>(number)) * 0x100000001b3;
        value_ ^= value_ >> 32;
    }

    void add_fields(Effect const& each) {
        if (auto const* permit = std::get_if<effect::Permit>(&each)) add(permit->end.ns);
        if (auto const* update = std::get_if<effect::CommandUpdate>(&each)) add(update->outcome);
        if (auto const* action = std::get_if<effect::ResourceAction>(&each)) {
            add(action->kind);
            for (char const letter : action->resource) add(letter);
        }
        if (auto const* record = std::get_if<effect::RecordEvent>(&each)) {
            add(record->kind);
            add(record->severity);
        }
    }

    std::uint64_t value_ = 0xcbf29ce484222325;
};

}  // namespace clusterd::sim
