// See mariadb_packets.hpp.
#include "agents/mariadb_packets.hpp"

#include <algorithm>

namespace clusterd {
namespace {

constexpr std::size_t mariadb_header_bytes = 4;

// Removes up to `count` bytes from the front of `bytes` and returns them.
std::string_view take_field(std::string_view& bytes, std::size_t count) {
    std::string_view const field = bytes.substr(0, count);
    bytes.remove_prefix(field.size());
    return field;
}

std::string_view take_terminated_field(std::string_view& bytes) {
    std::string_view const field = take_field(bytes, bytes.find('\0'));
    take_field(bytes, 1);
    return field;
}

std::size_t from_little_endian(std::string_view bytes) {
    std::size_t value = 0;
    for (std::size_t i = 0; i < bytes.size(); ++i) value |= std::size_t{static_cast<unsigned char>(bytes[i])} << (8 * i);
    return value;
}

std::string to_little_endian(std::size_t value, std::size_t width) {
    std::string bytes;
    for (std::size_t i = 0; i < width; ++i) bytes += static_cast<char>((value >> (8 * i)) & 0xff);
    return bytes;
}

}  // namespace

std::optional<MariadbPacket> read_mariadb_packet(std::string_view bytes) {
    if (bytes.size() < mariadb_header_bytes) return std::nullopt;
    std::size_t const length = from_little_endian(take_field(bytes, 3));
    auto const sequence = static_cast<std::uint8_t>(take_field(bytes, 1).front());
    if (length > max_mariadb_packet) return MariadbPacket{};
    if (bytes.size() < length) return std::nullopt;
    return MariadbPacket{sequence, std::string(bytes.substr(0, length)), mariadb_header_bytes + length};
}

std::string write_mariadb_packet(std::uint8_t sequence, std::string_view body) {
    return to_little_endian(body.size(), 3) + static_cast<char>(sequence) + std::string(body);
}

std::optional<MariadbGreeting> read_mariadb_greeting(std::string_view body) {
    constexpr std::size_t protocol_version = 10;
    constexpr std::size_t connection_id_bytes = 4;
    constexpr std::size_t capabilities_and_filler_bytes = 19;
    constexpr std::string_view replication_prefix = "5.5.5-";  // MariaDB 10 puts it before its version.
    if (from_little_endian(take_field(body, 1)) != protocol_version) return std::nullopt;
    std::string_view version = take_terminated_field(body);
    if (version.starts_with(replication_prefix)) version.remove_prefix(replication_prefix.size());
    take_field(body, connection_id_bytes);
    std::string nonce(take_field(body, 8));
    take_field(body, capabilities_and_filler_bytes);
    nonce += take_field(body, 12);
    if (nonce.size() != 20) return std::nullopt;
    return MariadbGreeting{std::string(version), {"mysql_native_password", nonce}};
}

std::optional<MariadbChallenge> read_mariadb_plugin_switch(std::string_view body) {
    if (take_field(body, 1) != "\xfe") return std::nullopt;
    if (body.empty()) return MariadbChallenge{"mysql_old_password", {}};
    std::string_view const plugin = take_terminated_field(body);
    return MariadbChallenge{std::string(plugin), std::string(body)};
}

MariadbError read_mariadb_error(std::string_view body) {
    take_field(body, 1);
    auto const code = static_cast<int>(from_little_endian(take_field(body, 2)));
    if (body.starts_with('#')) take_field(body, 6);  // the SQLSTATE
    return {code, std::string(body)};
}

std::string read_mariadb_first_value(std::string_view row) {
    constexpr std::size_t null_marker = 0xfb;
    std::size_t const length = from_little_endian(take_field(row, 1));
    if (length == null_marker) return "NULL";
    return length > null_marker ? "(a long value)" : std::string(take_field(row, length));
}

std::string write_mariadb_login(std::string_view user, std::string_view proof, std::string_view database) {
    constexpr std::size_t long_password = 0x1;
    constexpr std::size_t with_database = 0x8;
    constexpr std::size_t protocol_41 = 0x200;
    constexpr std::size_t secure_connection = 0x8000;
    constexpr std::size_t plugin_authentication = 0x80000;
    constexpr char utf8mb4 = 45;
    std::size_t const capabilities =
        long_password | protocol_41 | secure_connection | plugin_authentication | (database.empty() ? 0 : with_database);
    std::string body = to_little_endian(capabilities, 4) + to_little_endian(max_mariadb_packet, 4) + utf8mb4;
    body.append(23, '\0');
    body += std::string(user) + '\0' + static_cast<char>(proof.size()) + std::string(proof);
    if (!database.empty()) body += std::string(database) + '\0';
    return body + "mysql_native_password" + '\0';
}

}  // namespace clusterd
