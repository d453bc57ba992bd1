// Reads the parts of a request that decide whether it is served at all. The server limits all headers together to 8 KiB.
#pragma once

#include "clusterd/programs/console/http/message.hpp"

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace clusterd::console {

// {"error": message, "code": code}
HttpResponse error_response(unsigned status, std::string_view code, std::string_view message);

// Replaces every byte that is not printable ASCII by a question mark.
std::string printable_ascii(std::string_view text);
// Not empty, printable ASCII, and without a space.
bool is_plain_word(std::string_view text);

// The name or address in a Host header, in lower case, without port and brackets. Empty if the header is malformed.
std::string host_name_of(std::string_view host);
bool is_loopback_address(std::string const& address);

// Prevents DNS rebinding: another site can make its own name point to this server, but the browser then sends that name.
// The port is ignored, because an ssh tunnel may use a different one.
bool is_own_host(HttpRequest const& request, std::vector<std::string> const& names);
// Whether a browser sent this request on behalf of a page from another origin.
bool is_cross_site(HttpRequest const& request);
bool has_json_body(HttpRequest const& request);
std::string_view bearer_token(HttpRequest const& request);
bool accepts_encoding(std::string_view accept_encoding, std::string_view encoding);

std::string_view path_of(std::string_view target);
// No value if an escape is malformed or the result has a control character.
std::optional<std::string> percent_decoded(std::string_view text);
// The decoded value. It is empty if the parameter is missing.
std::optional<std::string> query_parameter(std::string_view target, std::string_view name);

}  // namespace clusterd::console
