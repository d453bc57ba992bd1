// The protocol between clusterd-remote and clusterd-login, with one request for each connection.
//
// The request is the user name, the password and the client's address, each followed by a zero byte. The response is "look",
// "operate", "administer" or "denied". On the administrators' socket, it is the one byte `administrator_admitted`, which is
// followed by a call (call_line.hpp), or "denied". This header has no source file, so that clusterd-login links nothing else of the
// console.
#pragma once

#include <algorithm>
#include <optional>
#include <string>
#include <string_view>

namespace clusterd::console {

inline constexpr std::size_t largest_password_request = 1024;
inline constexpr char administrator_admitted = '+';
// With this word as its address, and the address as its password, a request asks which role a user who has logged in still has.
inline constexpr char review_mark[] = "review";

struct PasswordRequest {
    std::string user;
    std::string password;
    std::string address;
    bool operator==(PasswordRequest const&) const = default;
};

inline std::string encode_password_request(PasswordRequest const& request) {
    return request.user + '\0' + request.password + '\0' + request.address + '\0';
}

// The user name and the address appear in logs and in the event history, so they must be printable ASCII.
inline std::optional<PasswordRequest> parse_password_request(std::string_view bytes) {
    if (bytes.size() > largest_password_request) return std::nullopt;
    PasswordRequest request;
    for (std::string* const field : {&request.user, &request.password, &request.address}) {
        std::size_t const end = bytes.find('\0');
        if (end == 0 || end == std::string_view::npos) return std::nullopt;
        *field = bytes.substr(0, end);
        bytes.remove_prefix(end + 1);
    }
    auto const is_name = [](std::string const& text) {
        auto const is_printable = [](char character) { return character >= ' ' && character <= '~'; };
        return text.size() <= 100 && text.front() != '-' && std::all_of(text.begin(), text.end(), is_printable);
    };
    if (!bytes.empty() || !is_name(request.user) || !is_name(request.address)) return std::nullopt;
    return request;
}

}  // namespace clusterd::console
