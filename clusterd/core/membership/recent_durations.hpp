// The last 64 durations of an operation. With so few samples, the longest one stands for the 99th percentile.
#pragma once

#include "clusterd/core/model/time.hpp"

#include <algorithm>
#include <array>
#include <cstddef>

namespace clusterd {

class RecentDurations {
public:
    void add(Duration duration) { samples_[count_++ % samples_.size()] = duration; }

    // Zero if there is no sample yet.
    Duration longest() const {
        auto const used = static_cast<std::ptrdiff_t>(std::min<std::size_t>(count_, samples_.size()));
        return used == 0 ? Duration{0} : *std::max_element(samples_.begin(), samples_.begin() + used);
    }

private:
    std::array<Duration, 64> samples_{};
    std::uint32_t count_ = 0;
};

}  // namespace clusterd
