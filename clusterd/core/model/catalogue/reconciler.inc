// Starts, stops, restarts, waiting and repair of resources. See all.inc for the form of an entry.

// The evidence that is recorded with a failure.

REASON(resource_uptime, "duration",
       "it was online for {duration}",
       "This is how long the resource ran before it failed.",
       "If it fails soon after every start, check its configuration and its log.")

REASON(health_check_result, "check result",
       "check {check}: {result}",
       "This is the latest result of the health check.",
       "If the result is not ok, check the service and the settings of the health check.")

REASON(health_check_failure_count, "check result count limit",
       "check {check}: {result}, {count} in a row (the resource fails at {limit})",
       "The resource counts as failed when a health check fails as often in a row as its attribute `failures` specifies.",
       "Check the service. If it is only slow, increase `timeout` or `failures` of the health check.")

REASON(resource_restart_count, "used limit period",
       "{used} of {limit} restarts used within {period}",
       "The node restarts a failed resource only this often within the restart period.",
       "After you have fixed the resource, run `clusterctl reset RESOURCE` to clear the count.")
