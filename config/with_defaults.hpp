// A configuration as clusterd understands it, for `clusterctl show config FILE`.
#pragma once

#include <string>
#include <string_view>

namespace clusterd {

// `xml` is standard text (standard_text.hpp) that parse_config() accepts; anything else is returned unchanged.
//
// The result has every default written out and no comments of the original, and it means the same as `xml`. A default that would
// mean something else if it were written out is shown in a comment. One that does not apply, such as an NFS option of an SMB share,
// is left out.
std::string with_defaults(std::string_view xml);

}  // namespace clusterd
