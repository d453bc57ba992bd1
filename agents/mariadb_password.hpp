// Proves to a MariaDB server that the client knows a password, without sending it. Pure.
#pragma once

#include "agents/mariadb_packets.hpp"

#include <optional>
#include <string>
#include <string_view>

namespace clusterd {

// nullopt if the plugin is neither mysql_native_password nor client_ed25519.
std::optional<std::string> mariadb_password_proof(MariadbChallenge const& challenge, std::string_view password);

}  // namespace clusterd
