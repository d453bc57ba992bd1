// The Redis protocol (RESP 2 and 3) from a server's side: it reads requests and writes replies.
#pragma once

#include "clusterd/core/model/result.hpp"

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace clusterd::sentinel {

inline constexpr std::size_t largest_request = 4096;  // Bytes.
inline constexpr std::size_t most_request_words = 64;

struct Request {
    std::size_t length = 0;  // The number of bytes that the request takes up. It is 0 if the request is not complete yet.
    std::vector<std::string> words;
};

// Reads the first request of `input`, which is an array of bulk strings or a line of words. After an error, the connection must
// be closed.
Result<Request> parse_request(std::string_view input);

using FieldList = std::vector<std::pair<std::string_view, std::string>>;

// Collects replies. An array or a map is written as its header followed by its elements.
class Replies {
public:
    void use_protocol(int version) { version_ = version; }
    int protocol() const { return version_; }

    void simple(std::string_view text);
    void error(std::string_view text);
    void integer(std::size_t number);
    void bulk(std::string_view text);
    void null_bulk();
    void null_array();
    void array(std::size_t size);
    void push(std::size_t size);
    void map(std::size_t size);
    void fields(FieldList const& list);

    std::size_t size() const { return bytes_.size(); }
    std::string take() { return std::exchange(bytes_, {}); }

private:
    void line(char type, std::string_view text);

    int version_ = 2;
    std::string bytes_;
};

}  // namespace clusterd::sentinel
