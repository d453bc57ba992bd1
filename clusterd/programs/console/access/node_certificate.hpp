// The self-signed certificate of the permanent console. Its key never leaves the node.
#pragma once

#include <string>
#include <vector>

namespace clusterd::console {

// Writes certificate.pem and key.pem if they are missing, or if an earlier call's certificate lacks one of the names or expires
// soon. An administrator's files are never replaced. Returns the SHA-256 fingerprint, and throws std::runtime_error.
std::string provide_node_certificate(std::string const& directory, std::vector<std::string> const& names);

}  // namespace clusterd::console
