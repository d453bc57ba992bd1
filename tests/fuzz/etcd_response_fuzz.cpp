// Any bytes as a response of etcd. An accepted object is within its limit, an accepted revision can be sent back inside a JSON
// string, and an error message is one short, printable line.
#include "clusterd/adapters/quorum/etcd/messages.hpp"

#include <algorithm>
#include <cstdlib>

namespace {

bool is_revision(std::string const& text) {
    return !text.empty() && text.size() <= 19 && text.front() != '0' && text.find_first_not_of("0123456789") == std::string::npos;
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(unsigned char const* data, std::size_t size) {
    std::string_view const body(reinterpret_cast<char const*>(data), size);
    constexpr std::size_t most_bytes = 16;
    if (auto const objects = clusterd::etcd::parse_read_response(body, {"a", "b"}, most_bytes)) {
        if (objects->size() != 2) std::abort();
        for (auto const& object : *objects)
            if (object.bytes.size() > most_bytes || object.exists != is_revision(object.etag)) std::abort();
    }
    if (auto const answer = clusterd::etcd::parse_write_response(body); answer && answer->taken != is_revision(answer->etag))
        std::abort();
    std::string const message = clusterd::etcd::explain_error_response(503, body);
    if (message.size() > 300 || std::ranges::any_of(message, [](char each) { return each < ' ' || each > '~'; })) std::abort();
    if (clusterd::etcd::refusal_in_response("http://etcd", 503, body)) std::abort();
    return 0;
}
