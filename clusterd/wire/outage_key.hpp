// A resource's outage in a report: the key "!outage CRASHES STAY UNTIL" among the failed groups, which older versions ignore.
#pragma once

#include "clusterd/core/model/report.hpp"

#include <array>
#include <charconv>
#include <string_view>

namespace clusterd::wire {

inline constexpr std::string_view outage_key_prefix = "!outage";

inline std::string outage_key(ResourceReport const& report) {
    return std::string(outage_key_prefix) + ' ' + std::to_string(report.crashes) + ' ' +
           std::to_string(static_cast<int>(report.stay)) + ' ' + std::to_string(report.stays_until_wall_ms);
}

inline bool is_outage_key(std::string_view key) {
    return key.starts_with(outage_key_prefix);
}

// A key that it does not understand leaves the report as it is.
inline void read_outage_key(std::string_view key, ResourceReport& report) {
    key.remove_prefix(outage_key_prefix.size());
    std::array<std::int64_t, 3> numbers{};
    for (std::int64_t& number : numbers) {
        if (!key.starts_with(' ')) return;
        auto const [end, error] = std::from_chars(key.data() + 1, key.data() + key.size(), number);
        if (error != std::errc() || number < 0) return;
        key.remove_prefix(static_cast<std::size_t>(end - key.data()));
    }
    if (numbers[0] > INT32_MAX) return;
    report.crashes = static_cast<int>(numbers[0]);
    report.stay = numbers[1] <= static_cast<int>(Stay::written_limit) ? static_cast<Stay>(numbers[1]) : Stay::none;
    report.stays_until_wall_ms = report.stay == Stay::none ? 0 : numbers[2];
}

}  // namespace clusterd::wire
