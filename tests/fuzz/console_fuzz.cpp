// Any bytes as each input of the web console: a header, a target, an action, a call, a password request, a fleet file and metrics.
#include "clusterd/programs/console/access/password_request.hpp"
#include "clusterd/programs/console/access/request_checks.hpp"
#include "clusterd/programs/console/api/action.hpp"
#include "clusterd/programs/console/api/check_metrics.hpp"
#include "clusterd/programs/console/cluster/call_encoding.hpp"
#include "clusterd/programs/console/cluster/fleet_file.hpp"
#include "clusterd/programs/console/cluster/offered.hpp"
#include "clusterd/wire/console_messages.hpp"

#include <cstdlib>

namespace {

using namespace clusterd::console;

void require(bool condition) {
    if (!condition) std::abort();
}

void as_request(std::string const& text) {
    HttpRequest const request{.host = text, .origin = text, .content_type = text, .authorization = text};
    std::string const name = host_name_of(text);
    require(name.empty() || is_plain_word(name));
    require(!is_own_host(request, {}) || name == "localhost" || name.find_first_not_of("0123456789abcdef:.") == std::string::npos);
    require(is_cross_site(request) == !text.empty());
    require(bearer_token(request).size() <= text.size());
    require(!has_json_body(request) || text.size() >= 16);
    require(!accepts_encoding(text, "gzip") || text.find("gzip") != std::string::npos);
    require(query_parameter(text, "name").value_or("").find('\0') == std::string::npos);
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(std::uint8_t const* data, std::size_t size) {
    std::string const text(data, data + size);
    as_request(text);
    if (auto const action = parse_action(text)) {
        require(!command_body(*action, "ann").empty());
        require(
            static_cast<bool>(decode_call(encode_call({"", {Call::Kind::restart, action->target, action->xml, action->reason}}))));
    }
    if (offered_command(text) != nullptr) require(text.find('\0') == std::string::npos);
    if (auto const arguments = procedure_arguments("add share", text))
        require(arguments->size() >= 4 && arguments->at(arguments->size() - 2) == "--" && !arguments->back().empty());
    if (role_for_request(text)) require(is_plain_word(text) && text.find('?') == std::string::npos);
    if (auto const request = clusterd::parse_console_request(text)) require(console_json(*request).find('\n') == std::string::npos);
    if (auto const call = decode_call(text)) require(encode_call(*call) == text);
    if (auto const answer = decode_answer(text)) require(encode_answer(*answer) == text);
    if (auto const request = parse_password_request(text)) require(encode_password_request(*request) == text);
    if (auto const fleet = parse_fleet(text, "fleet")) {
        for (auto const& urls : *fleet)
            for (std::string const& url : urls) require(is_plain_word(url) && url.starts_with("https://"));
    }
    for (auto const& entry : parse_check_metrics(text)) require(entry.second.runs >= 0);
    return 0;
}
