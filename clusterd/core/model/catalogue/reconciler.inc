// Starts, stops, restarts, waiting and repair of resources. See all.inc for the form of an entry.
