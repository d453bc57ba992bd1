// Takeover, failover, failback and moves. See all.inc for the form of an entry.
