// See fence_evidence.hpp.
#include "clusterd/core/membership/fence_evidence.hpp"

namespace clusterd {

OffVerdict judge_off_report(OffReport const& report, SignOfLife const& latest, Instant now, Duration suspect) {
    if (latest.at <= now - suspect) return OffVerdict::silent;
    if (latest.incarnation != report.asked_about) return OffVerdict::restarted;
    return latest.at > report.at + suspect ? OffVerdict::contradicted : OffVerdict::undecided;
}

}  // namespace clusterd
