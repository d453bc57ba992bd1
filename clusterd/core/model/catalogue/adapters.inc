// Errors of the links, the quorum disk, the state directory and the address gate. See all.inc for the form of an entry.

REASON(newer_format, "what found supported",
       "{what} has format {found}, but this version of clusterd reads only formats up to {supported}. Install the newer version.",
       "The data was written by a newer version of clusterd. It is not damaged.",
       "Install the version of clusterd that wrote the data. Do not empty the state directory or initialise the quorum disk again.")
