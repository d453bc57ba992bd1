// The catalogue of causes: each one's code in the JSON and the metrics, and the texts to use if a finding has none of its own.
#pragma once

#include "clusterd/core/model/cause.hpp"
#include "clusterd/core/model/events.hpp"

#include <span>
#include <string_view>

namespace clusterd {

struct CauseInfo {
    Cause cause = Cause::other;
    std::string_view code;  // Part of the interface: a code is never renamed.
    Severity severity = Severity::warning;
    std::string_view summary;  // Completes the headline "running, but ...".
    std::string_view explanation;
    std::string_view next;  // The general next step. It is empty only if the severity is `info`.
};

std::span<CauseInfo const> all_causes();  // In the order of the enumeration.
CauseInfo const& cause_info(Cause cause);
Cause cause_of_code(std::string_view code);  // The code of a newer clusterd gives Cause::other.

}  // namespace clusterd
