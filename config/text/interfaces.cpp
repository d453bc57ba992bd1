// See interfaces.hpp.
#include "config/text/interfaces.hpp"

#include <algorithm>

namespace clusterd {

bool is_interface_name(std::string_view text) {
    auto const allowed = [](char c) { return c > ' ' && c < 0x7f && c != '/' && c != ':'; };
    return !text.empty() && text.size() <= 15 && text != "." && text != ".." && std::all_of(text.begin(), text.end(), allowed);
}

std::vector<NodeInterface> per_node_interfaces(std::string_view text) {
    auto const words = split_blanks(text);
    if (words.size() != 2) return {};
    std::vector<NodeInterface> entries;
    for (std::string const& word : words) {
        std::size_t const equals = word.find('=');
        if (equals == std::string::npos) return {};
        NodeInterface entry{word.substr(0, equals), word.substr(equals + 1)};
        if (check_name(entry.node) || !is_interface_name(entry.interface) || word.ends_with(',')) return {};
        entries.push_back(std::move(entry));
    }
    return entries;
}

std::string interface_on(std::string_view text, std::string_view node) {
    for (NodeInterface const& entry : per_node_interfaces(text))
        if (entry.node == node) return entry.interface;
    return std::string(text);
}

bool is_link_local(IpAddress const& address) {
    return address.v6 && address.bytes[0] == 0xfe && (address.bytes[1] & 0xc0) == 0x80;
}

bool in_subnet(IpAddress const& address, IpPrefix const& subnet) {
    if (address.v6 != subnet.address.v6) return false;
    for (std::size_t i = 0; i < address.bytes.size(); ++i) {
        int const bits = std::clamp(subnet.length - 8 * static_cast<int>(i), 0, 8);
        if ((address.bytes[i] ^ subnet.address.bytes[i]) >> (8 - bits) != 0) return false;
    }
    return true;
}

}  // namespace clusterd
