// Any bytes as the response to a plain HTTP check. The first byte chooses the method and the size of each read.
#include "agents/plain_http_response.hpp"

#include <cstdlib>

extern "C" int LLVMFuzzerTestOneInput(unsigned char const* data, std::size_t size) {
    using State = clusterd::PlainHttpResponse::State;
    if (size == 0) return 0;
    std::size_t const bytes_per_read = data[0] / 2U + 1;
    std::string_view const text(reinterpret_cast<char const*>(data + 1), size - 1);
    clusterd::PlainHttpResponse response(data[0] % 2 != 0);
    State state = State::incomplete;
    for (std::size_t at = 0; at < text.size() && state == State::incomplete; at += bytes_per_read)
        state = response.receive(text.substr(at, bytes_per_read));
    if (state == State::incomplete) state = response.connection_closed();

    if (state == State::incomplete || response.body_received() > text.size()) std::abort();
    if (auto const length = response.content_length(); state == State::truncated && length && *length <= response.body_received())
        std::abort();
    if (state == State::complete && response.judge({{200, 399}, "ok", "x-state", "up"}).message.size() > 4096) std::abort();
    return 0;
}
