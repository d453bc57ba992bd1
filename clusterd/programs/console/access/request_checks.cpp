#include "clusterd/programs/console/access/request_checks.hpp"

#include "clusterd/core/model/text.hpp"
#include "clusterd/wire/json_builder.hpp"
#include "config/text/characters.hpp"

#include <arpa/inet.h>
#include <algorithm>
#include <charconv>

namespace clusterd::console {
namespace {

// Removes the first item and its separator from `list`, and returns the item.
std::string_view pop_item(std::string_view& list, char separator) {
    std::size_t const end = list.find(separator);
    std::string_view const item = list.substr(0, end);
    list.remove_prefix(end == std::string_view::npos ? list.size() : end + 1);
    return item;
}

bool consists_of(std::string_view text, std::string_view characters) {
    return text.find_first_not_of(characters) == std::string_view::npos;
}

bool is_address_literal(std::string const& name) {
    in6_addr address{};
    return inet_pton(AF_INET, name.c_str(), &address) == 1 || inet_pton(AF_INET6, name.c_str(), &address) == 1;
}

}  // namespace

HttpResponse error_response(unsigned status, std::string_view code, std::string_view message) {
    return {.status = status, .body = JsonObject{{"error", message}, {"code", code}}.text()};
}

std::string printable_ascii(std::string_view text) {
    std::string result(text);
    for (char& character : result)
        if (auto const byte = static_cast<unsigned char>(character); byte < 0x20 || byte >= 0x7f) character = '?';
    return result;
}

bool is_plain_word(std::string_view text) {
    return !text.empty() && text.find(' ') == std::string_view::npos && printable_ascii(text) == text;
}

std::string host_name_of(std::string_view host) {
    bool const bracketed = host.starts_with('[');
    std::size_t const end = bracketed ? host.find(']') : std::min(host.find(':'), host.size());
    if (end == std::string_view::npos) return {};
    std::string name = ascii_lower(bracketed ? host.substr(1, end - 1) : host.substr(0, end));
    std::string_view const port = host.substr(bracketed ? end + 1 : end);
    if (!port.empty() && (port.front() != ':' || !consists_of(port.substr(1), "0123456789"))) return {};
    if (!consists_of(name, bracketed ? "0123456789abcdef:." : "0123456789abcdefghijklmnopqrstuvwxyz.-_")) return {};
    return name;
}

bool is_loopback_address(std::string const& address) {
    in_addr four{};
    in6_addr six{};
    if (inet_pton(AF_INET, address.c_str(), &four) == 1) return ntohl(four.s_addr) >> 24U == 127;
    return inet_pton(AF_INET6, address.c_str(), &six) == 1 && IN6_IS_ADDR_LOOPBACK(&six);
}

bool is_own_host(HttpRequest const& request, std::vector<std::string> const& names) {
    std::string const name = host_name_of(request.host);
    if (name.empty()) return false;
    if (name == "localhost" || is_address_literal(name) || request.host_in_certificate) return true;
    return std::any_of(names.begin(), names.end(), [&name](std::string const& own) { return ascii_lower(own) == name; });
}

bool is_cross_site(HttpRequest const& request) {
    if (!request.fetch_site.empty() && request.fetch_site != "same-origin" && request.fetch_site != "none") return true;
    return !request.origin.empty() &&
           ascii_lower(request.origin) != (request.tls ? "https://" : "http://") + ascii_lower(request.host);
}

bool has_json_body(HttpRequest const& request) {
    std::string_view type = request.content_type;
    return ascii_lower(trim(pop_item(type, ';'))) == "application/json";
}

std::string_view bearer_token(HttpRequest const& request) {
    std::string_view value = request.authorization;
    return ascii_lower(pop_item(value, ' ')) == "bearer" ? trim(value) : std::string_view();
}

bool accepts_encoding(std::string_view accept_encoding, std::string_view encoding) {
    while (!accept_encoding.empty()) {
        std::string_view item = pop_item(accept_encoding, ',');
        if (trim(pop_item(item, ';')) != encoding) continue;
        item = trim(item);
        return !item.starts_with("q=") || !consists_of(item.substr(2), "0.");
    }
    return false;
}

std::string_view path_of(std::string_view target) {
    return pop_item(target, '?');
}

std::optional<std::string> percent_decoded(std::string_view text) {
    std::string decoded;
    while (!text.empty()) {
        auto byte = static_cast<unsigned char>(text.front());
        std::size_t const length = byte == '%' ? 3 : 1;
        if (length > text.size()) return std::nullopt;
        if (length == 3 && std::from_chars(text.data() + 1, text.data() + 3, byte, 16).ptr != text.data() + 3) return std::nullopt;
        if (byte < 0x20 || byte == 0x7f) return std::nullopt;
        decoded.push_back(static_cast<char>(byte));
        text.remove_prefix(length);
    }
    return decoded;
}

std::optional<std::string> query_parameter(std::string_view target, std::string_view name) {
    pop_item(target, '?');
    while (!target.empty()) {
        std::string_view pair = pop_item(target, '&');
        if (pop_item(pair, '=') == name) return percent_decoded(pair);
    }
    return std::string();
}

}  // namespace clusterd::console
