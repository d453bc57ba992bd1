// See address_lists.hpp.
#include "config/resource_types/address_lists.hpp"

#include "config/builder/problems.hpp"

#include <cctype>

namespace clusterd {

Result<std::vector<ListedAddress>> parse_address_list(std::string_view text) {
    auto const words = split_blanks(text);
    if (words.empty()) return Error{"contains no address"};
    std::vector<ListedAddress> list;
    for (std::string const& word : words) {
        std::size_t const equals = word.find('=');
        bool const names_node = equals != std::string::npos;
        std::string const node = names_node ? word.substr(0, equals) : std::string();
        std::string const address = names_node ? word.substr(equals + 1) : word;
        if (names_node && check_name(node)) return Error{"has " + quoted(word) + ", which does not start with a node's name"};
        auto const prefix = parse_address_prefix(address);
        if (!prefix) return Error{address == text ? prefix.error() : "has " + quoted(address) + ", which " + prefix.error()};
        list.push_back({node, address, *prefix});
    }
    return list;
}

std::string addresses_on(std::string_view text, std::string_view node) {
    if (text.find('=') == std::string_view::npos) return std::string(text);
    std::string own;
    for (std::string const& word : split_blanks(text)) {
        std::size_t const equals = word.find('=');
        if (equals != std::string::npos && word.substr(0, equals) != node) continue;
        if (!own.empty()) own += ' ';
        own += equals == std::string::npos ? word : word.substr(equals + 1);
    }
    return own;
}

std::string without_prefix_lengths(std::string_view text) {
    std::string bare;
    for (std::string const& word : split_blanks(text)) {
        if (!bare.empty()) bare += ' ';
        bare += word.substr(0, word.find('/'));
    }
    return bare;
}

Result<std::string> parse_virtual_mac(std::string_view text) {
    constexpr std::size_t length = 17;
    std::string mac;
    for (char const character : text.substr(0, length)) {
        auto const byte = static_cast<unsigned char>(character);
        if (mac.size() % 3 == 2 ? byte != ':' : std::isxdigit(byte) == 0) break;
        mac += static_cast<char>(std::tolower(byte));
    }
    if (text.size() != length || mac.size() != length) return Error{"isn't a MAC address such as 00:00:5e:00:01:33"};
    if (std::string_view("13579bdf").find(mac[1]) != std::string_view::npos)
        return Error{"is a multicast address; the first byte must be even, as in 00:00:5e:00:01:33"};
    if (mac == "00:00:00:00:00:00") return Error{"is not valid for an interface; use an address such as 00:00:5e:00:01:33"};
    return mac;
}

}  // namespace clusterd
