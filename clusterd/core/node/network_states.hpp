// The state of each <network> on this node, in the order of the configuration.
#pragma once

#include <algorithm>
#include <cstdint>
#include <utility>
#include <vector>

namespace clusterd {

class NetworkStates {
public:
    enum class State : std::uint8_t {
        unchecked,  // It does not count as down, but no group fails back to it yet.
        up,
        down,
    };

    void reset(std::size_t count) { states_.assign(count, State::unchecked); }
    std::size_t size() const { return states_.size(); }
    bool is_down(std::size_t network) const { return states_[network] == State::down; }
    std::uint8_t count_down() const { return static_cast<std::uint8_t>(std::count(states_.begin(), states_.end(), State::down)); }

    // One bit for each of the first 32 networks that is in this state.
    std::uint32_t mask_of(State state) const {
        std::uint32_t mask = 0;
        for (std::size_t i = 0; i < states_.size() && i < 32; ++i) mask |= static_cast<std::uint32_t>(states_[i] == state) << i;
        return mask;
    }

    // Returns true if the network went down, or came up after it was down.
    bool update(std::size_t network, bool up) {
        bool const was_down = std::exchange(states_[network], up ? State::up : State::down) == State::down;
        return was_down == up;
    }

private:
    std::vector<State> states_;
};

}  // namespace clusterd
