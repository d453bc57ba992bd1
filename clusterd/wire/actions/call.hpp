// An action is a struct with a `name` and a `Reply` type. One machine performs it, and it is safe to repeat. This header has the
// form in which actions are sent and stored.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "clusterd/core/model/time.hpp"
#include "clusterd/wire/actions/stop.hpp"

namespace clusterd::procedures {

inline constexpr std::size_t longest_action_line = 16U << 20U;

using Texts = std::vector<std::string>;
struct NoReply {};

// JSON. codec.hpp defines both for each type. The second throws Stop.
template <class Value>
std::string pack(Value const& value);
template <class Value>
Value unpack(std::string_view json);

struct PackedAction {
    std::string name = {}, body = {};
};

template <class Action>
PackedAction packed(Action const& action) {
    return {Action::name, pack(action)};
}

struct ActionCall {
    PackedAction action = {};
    std::string journal = {};  // The name of the journal that gets the action's inverses.
    std::int64_t order = 0;    // It grows with each call to any machine.
};

}  // namespace clusterd::procedures
