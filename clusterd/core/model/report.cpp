// How what a peer reports anew becomes part of what is known of it.
#include "clusterd/core/model/report.hpp"

namespace clusterd {

bool take(Report& report, ReportChange const& change) {
    Report const& n = change.news;
    if (report.node != n.node || report.incarnation != n.incarnation || report.sequence != change.after) return false;
    report.sequence = n.sequence;
    report.under = n.under;
    report.leaving = n.leaving;
    report.giving_up = n.giving_up;
    report.shuts_down = n.shuts_down;
    report.failed_groups = n.failed_groups;
    report.copies = n.copies;
    report.group_checks = n.group_checks;
    for (auto const& [name, resource] : n.resources) report.resources[name] = resource;
    return true;
}

}  // namespace clusterd
