// Roles, permits, commits and fencing. See all.inc for the form of an entry.
