// The file in the state directory with which `clusterctl renumber` tells the next worker about the nodes' new addresses.
#pragma once

#include <string>

namespace clusterd {

// The file is a whole configuration. Only its links are used.
inline std::string renumbering_file(std::string const& state_dir) {
    return state_dir + "/renumbered.xml";
}

}  // namespace clusterd
