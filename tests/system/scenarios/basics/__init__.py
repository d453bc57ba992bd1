"""A failover on each kind of machine, the scenarios of the lab, and the tests of the harness itself."""
