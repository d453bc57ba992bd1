// The finding about a standby that delays the writes of a mirror or a database.
#pragma once

#include "clusterd/core/model/cause.hpp"
#include "clusterd/core/model/finding.hpp"
#include "clusterd/core/model/storage_fault.hpp"

#include <fmt/format.h>

namespace clusterd {

inline Finding slow_standby(StandbyPace pace, std::string const& standby, std::string const& group, std::string const& data) {
    bool const is_given_up = pace == StandbyPace::given_up;
    return {.cause = Cause::standby_slow,
            .message = fmt::format("{} takes far longer than the owner to store the writes of {}, {}.", standby, data,
                                   is_given_up ? "so they continue without that node" : "and clients wait for it"),
            .next = fmt::format("Check the disk and the load of {}, and that the link carries full-size packets (MTU).{}", standby,
                                is_given_up ? " Its copy catches up automatically afterwards." : ""),
            .group = group};
}

}  // namespace clusterd
