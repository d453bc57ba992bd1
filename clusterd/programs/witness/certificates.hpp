// The witness's own certificate authority (CA). The nodes trust the CA, so the server's certificate can be replaced without
// changing a file on any node.
#pragma once

#include <string>
#include <vector>

namespace clusterd::witness {

// Creates the CA unless it exists, and issues a server certificate for these IP addresses and host names. Throws Failure.
void issue_certificates(std::string const& directory, std::vector<std::string> const& addresses);

bool is_ip_address(std::string const& text);

}  // namespace clusterd::witness
