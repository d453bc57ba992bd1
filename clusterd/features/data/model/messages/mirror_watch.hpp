// The lines between a MirrorKeeper and its job "mirror-watch". The job gets one order at a time, and answers each with a sight that
// it has taken afterwards. It also sends a sight whenever that changes.
#pragma once

#include "clusterd/core/copies/mirror_course.hpp"
#include "clusterd/core/model/result.hpp"

#include <string>
#include <string_view>

namespace clusterd {

struct MirrorOrder {
    std::string mirror = {}, state_directory = {};
    MirrorAct act = MirrorAct::look;
};

std::string mirror_json(MirrorOrder const& order);
std::string mirror_json(MirrorSight const& sight);
Result<MirrorOrder> parse_mirror_order(std::string_view line);
Result<MirrorSight> parse_mirror_sight(std::string_view line);

}  // namespace clusterd
