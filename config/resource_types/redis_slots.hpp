// The hash slots of Redis Cluster, as the attribute `cluster-slots` of <redis> names them.
#pragma once

#include "config/text/values.hpp"

#include <optional>
#include <string_view>

namespace clusterd {

inline constexpr int redis_slot_count = 16384;
inline constexpr int redis_bus_port_offset = 10000;

struct RedisSlots {
    int first = 0;
    int last = 0;
};

// Reads a range such as "0-5460".
inline std::optional<RedisSlots> parse_redis_slots(std::string_view text) {
    std::size_t const dash = text.find('-');
    if (dash == std::string_view::npos) return std::nullopt;
    auto const first = parse_integer(text.substr(0, dash));
    auto const last = parse_integer(text.substr(dash + 1));
    if (!first || !last || *first < 0 || *first > *last || *last >= redis_slot_count) return std::nullopt;
    return RedisSlots{static_cast<int>(*first), static_cast<int>(*last)};
}

}  // namespace clusterd
