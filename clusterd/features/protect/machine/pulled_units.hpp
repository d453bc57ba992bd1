// The units that an application's units pull in through Requires=, Wants=, BindsTo= and PartOf=. It asks systemd, and blocks.
#pragma once

#include "clusterd/features/protect/machine/facts.hpp"

namespace clusterd::applications {

// Each map has a clause with the reason for each unit.
struct PulledUnits {
    using Reasons = std::map<std::string, std::string>;
    Reasons lasting = {};  // Only the application uses these active services, so they move with it.
    Names passing = {};    // So it is with these, but they are not active, or no services. Only their files follow.
    Names parts = {};      // These are only parts of another unit, which neither requires nor wants them.
    Reasons shared = {};   // These active services are enabled themselves, or others use them.
};

PulledUnits units_pulled_in_by(Names const& units);

// A unit would start without one that it requires if the cluster had not allowed that one yet. This fills in their `needs`.
void order_by_requirements(std::vector<UnitFacts>& units);

}  // namespace clusterd::applications
