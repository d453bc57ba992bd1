// The one diagnosis of a status. `clusterctl status`, `why`, the JSON and the metrics all show its result.
//
// It is a pure function of typed facts, and never looks at the wording of a message. It is also the only place that recommends
// `quorum init`, or to go on without quorum: see diagnosis_quorum.cpp and diagnosis_pair.cpp for the conditions.
#pragma once

#include "clusterd/core/model/cause_traits.hpp"
#include "clusterd/core/model/finding.hpp"
#include "clusterd/core/model/status.hpp"

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

namespace clusterd {

// What the findings mean for the service, worst first.
enum class Impact : std::uint8_t { starting, no_permit, groups_offline, waiting, changing, no_failover, at_risk, none };

struct Diagnosis {
    Impact impact = Impact::none;
    Severity severity = Severity::info;
    std::string headline;
    // It is false if a group that should be online does not serve or cannot write, and empty if this node cannot tell.
    std::optional<bool> serving;
    std::string_view code;  // The code of the root cause, or "ok", or "changing".
    // The root cause comes first, and the other findings follow in the order of their causes.
    std::vector<Finding> findings;
};

using TimeText = std::function<std::string(std::int64_t wall_ms)>;

// `most_per_cause` limits the findings about groups and resources, of which there may be thousands.
Diagnosis diagnose(Status const& status, TimeText const& time_text, std::size_t most_per_cause = SIZE_MAX);

bool holds_permit(Status const& status);
// The group should be online, but it is not, and it is not being started or moved.
bool is_amiss(GroupStatus const& group);
// The time since the newest heartbeat on any link; -1 if there never was one.
std::int64_t last_heartbeat_ms(NodeStatus const& node);

}  // namespace clusterd
