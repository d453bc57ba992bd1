// A node that stops, steps down or changes its configuration. See all.inc for the form of an entry.
