// Results and refusals of operators' commands. See all.inc for the form of an entry.
