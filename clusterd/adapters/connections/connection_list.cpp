// See connection_list.hpp.
#include "clusterd/adapters/connections/connection_list.hpp"

#include <sodium.h>

#include <algorithm>
#include <array>

namespace clusterd::connections {
namespace {

constexpr std::array<std::string_view, 3> update_kind_names{"replace", "add", "remove"};
constexpr int base64_variant = sodium_base64_VARIANT_ORIGINAL;
constexpr std::size_t size_of_ports = 4;

std::size_t size_of_address(IpAddress const& address) {
    return address.v6 ? 16 : 4;
}

void append_port(std::vector<std::uint8_t>& bytes, std::uint16_t port) {
    bytes.push_back(static_cast<std::uint8_t>(port >> 8));
    bytes.push_back(static_cast<std::uint8_t>(port));
}

std::uint16_t port_at(std::uint8_t const* bytes) {
    return static_cast<std::uint16_t>(bytes[0] << 8 | bytes[1]);
}

std::string_view take_word(std::string_view& text) {
    std::string_view const word = text.substr(0, text.find(' '));
    text.remove_prefix(std::min(text.size(), word.size() + 1));
    return word;
}

}  // namespace

std::string encode_list_update(ListUpdate const& update) {
    std::vector<std::uint8_t> bytes;
    for (Connection const& connection : update.connections) {
        std::copy_n(connection.client.bytes.begin(), size_of_address(update.address), std::back_inserter(bytes));
        append_port(bytes, connection.client_port);
        append_port(bytes, connection.server_port);
    }
    std::string text = format_address(update.address) + " ";
    text += update_kind_names.at(static_cast<std::size_t>(update.kind));
    if (bytes.empty()) return text;
    std::vector<char> base64(sodium_base64_encoded_len(bytes.size(), base64_variant));
    return text + " " + sodium_bin2base64(base64.data(), base64.size(), bytes.data(), bytes.size(), base64_variant);
}

std::optional<ListUpdate> decode_list_update(std::string_view text) {
    auto const address = parse_address(take_word(text));
    auto const kind = std::ranges::find(update_kind_names, take_word(text));
    if (!address || kind == update_kind_names.end()) return std::nullopt;
    ListUpdate update{*address, static_cast<ListUpdate::Kind>(kind - update_kind_names.begin()), {}};
    if (text.empty()) return update;

    std::size_t const address_size = size_of_address(*address);
    std::size_t const entry_size = address_size + size_of_ports;
    std::vector<std::uint8_t> bytes(std::min(text.size(), most_connections_per_update * entry_size));
    std::size_t size = 0;
    if (sodium_base642bin(bytes.data(), bytes.size(), text.data(), text.size(), nullptr, &size, nullptr, base64_variant) != 0)
        return std::nullopt;
    if (size % entry_size != 0) return std::nullopt;
    for (std::size_t start = 0; start < size; start += entry_size) {
        Connection& connection = update.connections.emplace_back();
        connection.client.v6 = address->v6;
        std::copy_n(&bytes[start], address_size, connection.client.bytes.begin());
        connection.client_port = port_at(&bytes[start + address_size]);
        connection.server_port = port_at(&bytes[start + address_size + 2]);
    }
    return update;
}

}  // namespace clusterd::connections
