// The packets of the MariaDB client/server protocol, as far as the `mariadb` check needs them. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace clusterd {

inline constexpr std::size_t max_mariadb_packet = 1U << 20;

struct MariadbPacket {
    std::uint8_t sequence = 0;
    std::string body;
    std::size_t size = 0;  // The bytes consumed. 0 if they are not this protocol, or if the packet exceeds max_mariadb_packet.

    bool is_ok() const { return body.starts_with('\0'); }
    bool is_error() const { return body.starts_with('\xff'); }
    bool is_end_of_rows() const { return body.starts_with('\xfe') && body.size() < 9; }
};
// nullopt if the packet is not complete yet.
std::optional<MariadbPacket> read_mariadb_packet(std::string_view bytes);
std::string write_mariadb_packet(std::uint8_t sequence, std::string_view body);

// The authentication method that the server requests, and the random bytes to be signed.
struct MariadbChallenge {
    std::string plugin, nonce;
};
struct MariadbGreeting {
    std::string version;
    MariadbChallenge challenge;
};
std::optional<MariadbGreeting> read_mariadb_greeting(std::string_view body);
std::optional<MariadbChallenge> read_mariadb_plugin_switch(std::string_view body);

struct MariadbError {
    int code = 0;
    std::string message;
};
MariadbError read_mariadb_error(std::string_view body);

// The first column of a result row. Values longer than 250 bytes are not decoded.
std::string read_mariadb_first_value(std::string_view row);

// `proof` is the response to the greeting's nonce for mysql_native_password. `database` may be empty.
std::string write_mariadb_login(std::string_view user, std::string_view proof, std::string_view database);

}  // namespace clusterd
