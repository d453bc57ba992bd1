// What the workers tell each other while connections finish on a group's old owner. The size limit is that of a duty's message.
#pragma once

#include "clusterd/core/model/result.hpp"

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace clusterd::finishing {

enum class Step : std::uint8_t {
    places,   // Each node: `places`.
    open,     // The old owner: `lists` and `connections`.
    ready,    // The new owner passes their packets on, unless `text` has an error.
    arrived,  // The new owner accepts connections to the address in `text`.
    count,    // The old owner still has `connections`.
    ended,    // The old owner needs no more packets. It has reset `connections`.
    broke,    // The old owner, after any move: the move whose id is `text` has reset `connections`.
};

// The sender's own addresses in the subnet of a floating address.
struct Place {
    std::string floating = {}, mac = {}, address = {};
    bool operator==(Place const&) const = default;
};

struct Message {
    Step step{};
    std::string group = {};
    std::int64_t ticket = 0;
    std::int64_t connections = 0;
    std::string text = {};
    std::vector<std::string> lists = {};  // See adapters/connections/connection_list.hpp.
    std::vector<Place> places = {};
};

std::string message_json(Message const& message);
Result<Message> parse_message(std::string_view text);

}  // namespace clusterd::finishing
