// The work of `clusterctl files` for one set. Each function fills in `report`, or throws Failure.
#pragma once

#include "clusterd/features/data/machine/files/exchange/exchange.hpp"
#include "clusterd/features/data/machine/files/exchange/replica.hpp"
#include "clusterd/features/data/model/messages/files_messages.hpp"

namespace clusterd::files {

void report_differences(Exchange const& finished, SetReport& report);
void report_versions(Ledger const& ledger, SetReport& report);
// These two change files only if the request has the token of a preview that still holds.
void push_set(Exchange& exchange, JobRequest const& request, SetReport& report);
void revert_set(Replica& replica, JobRequest const& request, SetReport& report);

}  // namespace clusterd::files
