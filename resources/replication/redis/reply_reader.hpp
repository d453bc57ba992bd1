// Reads nested RESP2 replies of any size from a stream. Pure.
// A string has at most 4 GiB, an array at most 2^24 items, and arrays nest at most 8 deep.
#pragma once

#include "clusterd/core/model/result.hpp"

#include <functional>
#include <string>
#include <string_view>
#include <vector>

namespace clusterd::redis {

struct Reply {
    bool error = false;
    std::string text;
    std::vector<Reply> items;

    // A missing item is empty.
    [[nodiscard]] Reply const& item(std::size_t index) const;
    // The value that follows this name in an array of names and values.
    [[nodiscard]] Reply const& member(std::string_view name) const;
    // A text that differs for different replies.
    [[nodiscard]] std::string flattened() const;
};

inline constexpr std::size_t hash_size = 32;
std::string hash_of(std::string_view bytes);

class ReplyReader {
public:
    // The source appends at least one byte to its argument, or fails.
    using Source = std::function<Result<Done>(std::string&)>;
    explicit ReplyReader(Source source) : source_(std::move(source)) {}

    // A string of more than `longest_kept` bytes is replaced by its hash, and is never in memory as a whole.
    Result<Reply> read(std::size_t longest_kept, int depth = 0);

private:
    Result<Done> refill();
    Result<std::string> read_line();
    Result<std::string> read_string(std::size_t length, bool keeps);

    Source source_;
    std::string buffer_;
    std::size_t used_ = 0;
};

}  // namespace clusterd::redis
