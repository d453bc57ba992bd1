// Reads the response to a plain HTTP check, with Boost.Beast's parser. It uses no socket and no clock.
//
// libcurl accepts many responses that break the standard, and existing checks depend on that. This reader therefore never rejects a
// response. It calls a response unusual unless libcurl is known to read it in the same way, and the check then uses libcurl.
#pragma once

#include "agents/http_answer.hpp"

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

namespace clusterd {

class PlainHttpResponse {
public:
    // The first limit applies to the header and to each chunk's size line, the second to everything. Larger responses are unusual.
    static constexpr std::size_t max_framing = 16U << 10;
    static constexpr std::size_t max_bytes = 4U << 20;

    // A response is also complete when HttpAnswer holds as much of the body as it keeps.
    enum class State : std::uint8_t { incomplete, complete, empty, truncated, unusual };

    explicit PlainHttpResponse(bool to_head_request);
    ~PlainHttpResponse();
    PlainHttpResponse(PlainHttpResponse const&) = delete;
    PlainHttpResponse& operator=(PlainHttpResponse const&) = delete;

    // Call these two only while the state is `incomplete`.
    State receive(std::string_view bytes);
    State connection_closed() const;

    CheckOutcome judge(HttpExpectation const& expected) const;
    std::uint64_t body_received() const;
    std::optional<std::uint64_t> content_length() const;  // It is empty until the whole header has arrived.

private:
    class Parser;
    State wait_for_more() const;

    std::unique_ptr<Parser> parser_;
    std::string unparsed_;
    std::size_t received_ = 0;
};

}  // namespace clusterd
