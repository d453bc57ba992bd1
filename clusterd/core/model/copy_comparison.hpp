// What the decision remembers of the comparisons of two copies. It is stored in properties, which older versions carry along.
#pragma once

#include "clusterd/core/model/copy_orders.hpp"

namespace clusterd {

// The name of a comparison that `compare-every` has ordered begins with this. Such a comparison gives way to clients.
inline constexpr char const* scheduled_comparison_prefix = "scheduled-";

inline bool is_scheduled_comparison(std::string const& name) {
    return name.starts_with(scheduled_comparison_prefix);
}

// A ReplaceOrder that has the name of such a comparison is no operator's, so the driver sets the old data aside.
inline bool sets_old_data_aside(ReplaceOrder const& order) {
    return is_scheduled_comparison(order.name);
}

// A driver's attributes: it understands such an order, and the path of the data that it has set aside.
inline constexpr char const* copy_sets_aside_key = "sets-aside";
inline constexpr char const* differing_copy_key = "differing-copy";
// A property of the record: the parts in which that data differed.
inline constexpr char const* rebuilt_for_key = "rebuilt-for";

struct LastComparison {
    using Verdict = ComparisonState::Verdict;

    Verdict verdict = Verdict::open;  // It is `open` if no comparison has ended.
    std::string details;
    std::int64_t ended_ms = 0;  // Wall clock.
    std::string differences;    // They outlast a comparison that fails. Equal copies end them, and so does an operator's choice.

    void take(ComparisonState const& result, std::int64_t wall_ms) {
        verdict = result.verdict;
        details = result.details;
        ended_ms = wall_ms;
        if (verdict != Verdict::failed) differences = verdict == Verdict::different ? details : "";
    }

    static LastComparison read(CopyProperties const& properties) {
        std::uint64_t const number = copy_number(properties, "last-verdict");
        return {number > static_cast<std::uint64_t>(Verdict::failed) ? Verdict::failed : static_cast<Verdict>(number),
                copy_property(properties, "last-details"), static_cast<std::int64_t>(copy_number(properties, "last-ended")),
                copy_property(properties, "differences")};
    }

    void write(CopyProperties& properties) const {
        for (char const* const key : {"last-verdict", "last-details", "last-ended", "differences"}) properties.erase(key);
        if (verdict == Verdict::open) return;
        properties["last-verdict"] = std::to_string(static_cast<int>(verdict));
        properties["last-details"] = details;
        properties["last-ended"] = std::to_string(ended_ms);
        if (!differences.empty()) properties["differences"] = differences;
    }
};

}  // namespace clusterd
