// Faults of systemd units among the other faults of a random scenario. service_faults.hpp checks the length of their outages.
#pragma once

#include "tests/sim/scenario.hpp"

#include <functional>

namespace clusterd::sim {

// In most scenarios with failing resources, this turns the servers into units, and adds their faults.
void add_unit_faults(Scenario& scenario);

// Begins a fault of the kind `unit_fault`, and returns the function that ends it.
std::function<void()> strike_unit(Cluster& cluster, Fault const& fault, NodeIndex node);

}  // namespace clusterd::sim
