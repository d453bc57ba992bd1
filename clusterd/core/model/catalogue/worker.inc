// What the worker observes and does outside the core. See all.inc for the form of an entry.
