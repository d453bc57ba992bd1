// Rewrites a configuration, as someone saved or typed it, into standard text: UTF-8, with every value in its standard spelling.
// Comments, layout and line numbers are kept, and text that is standard already is returned byte for byte.
//
// Standard text is what the cluster stores and replicates. A peer that runs an older release therefore never sees an encoding or a
// spelling that it cannot read, and both nodes take the same meaning from the same text.
#pragma once

#include <string>
#include <string_view>

namespace clusterd {

// For whoever reads a configuration from a file. Bytes that cannot be decoded, or that exceed config_max_bytes, are returned as
// they are, and parse_config() then reports why.
//
// Never call this on a stored configuration. Three repairs change the meaning of valid text: spaces at the end of a path are
// dropped, a backslash at the end of a line continues a command, and commas separate the items of a list.
std::string standard_text(std::string_view bytes);

// The second half of standard_text(), for text that is UTF-8 already.
std::string respell_config(std::string_view text);

}  // namespace clusterd
