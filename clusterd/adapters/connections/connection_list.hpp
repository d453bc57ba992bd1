// The TCP connections that end on one virtual IP address, and the text in which a node tells its peer about them.
#pragma once

#include "config/text/values.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace clusterd::connections {

struct Connection {
    IpAddress client;
    std::uint16_t client_port = 0;
    std::uint16_t server_port = 0;
    auto operator<=>(Connection const&) const = default;  // NOLINT(modernize-use-nullptr): clang-tidy 14 is mistaken.
};

struct ListUpdate {
    // `replace` starts a new list. Only the node that has the address sends it.
    enum class Kind : std::uint8_t { replace, add, remove };
    IpAddress address;
    Kind kind = Kind::add;
    std::vector<Connection> connections;
    bool operator==(ListUpdate const&) const = default;
};

inline constexpr std::size_t most_connections_per_update = 2000;

// The form is "ADDRESS replace|add|remove BASE64". Each connection is the client's address, the client's port and the server's
// port, in network byte order.
std::string encode_list_update(ListUpdate const& update);
std::optional<ListUpdate> decode_list_update(std::string_view text);

}  // namespace clusterd::connections
