#include "resources/replication/redis/reply_reader.hpp"

#include <sodium.h>
#include <algorithm>
#include <charconv>
#include <cstdint>
#include <utility>

namespace clusterd::redis {
namespace {

constexpr std::size_t longest_reply_line = 65536;
constexpr std::int64_t longest_reply_string = std::int64_t{1} << 32;
constexpr std::int64_t most_reply_items = 1 << 24;
constexpr int deepest_reply = 8;
constexpr char const* invalid_reply = "Redis sent an invalid response";

}  // namespace

Reply const& Reply::item(std::size_t index) const {
    static Reply const missing{};
    return index < items.size() ? items[index] : missing;
}

Reply const& Reply::member(std::string_view name) const {
    std::size_t index = 0;
    while (index < items.size() && items[index].text != name) index += 2;
    return item(index + 1);
}

std::string Reply::flattened() const {
    std::string all = std::to_string(text.size()) + "," + std::to_string(items.size()) + ":" + text;
    for (Reply const& each : items) all += each.flattened();
    return all;
}

std::string hash_of(std::string_view bytes) {
    std::string hash(hash_size, '\0');
    crypto_generichash(reinterpret_cast<unsigned char*>(hash.data()), hash.size(),
                       reinterpret_cast<unsigned char const*>(bytes.data()), bytes.size(), nullptr, 0);
    return hash;
}

Result<Done> ReplyReader::refill() {
    buffer_.erase(0, std::exchange(used_, 0));
    return source_(buffer_);
}

Result<std::string> ReplyReader::read_line() {
    for (;;) {
        if (std::size_t const end = buffer_.find("\r\n", used_); end != std::string::npos) {
            std::size_t const begin = std::exchange(used_, end + 2);
            return buffer_.substr(begin, end - begin);
        }
        if (buffer_.size() - used_ > longest_reply_line) return Error{invalid_reply};
        if (auto const more = refill(); !more) return more.failure();
    }
}

Result<std::string> ReplyReader::read_string(std::size_t length, bool keeps) {
    std::string text;
    while (length > 0) {
        std::size_t const piece = std::min(length, longest_reply_line);
        while (buffer_.size() - used_ < piece)
            if (auto const more = refill(); !more) return more.failure();
        text.append(buffer_, used_, piece);
        if (!keeps) text = hash_of(text);
        used_ += piece;
        length -= piece;
    }
    auto const end = read_line();
    if (!end) return end.failure();
    if (!end->empty()) return Error{invalid_reply};
    return text;
}

Result<Reply> ReplyReader::read(std::size_t longest_kept, int depth) {
    auto const line = read_line();
    if (!line) return line.failure();
    if (line->empty() || depth > deepest_reply) return Error{invalid_reply};
    char const type = line->front();
    if (type == '+' || type == '-' || type == ':') return Reply{type == '-', line->substr(1), {}};
    std::int64_t count = 0;
    auto const [end, problem] = std::from_chars(line->data() + 1, line->data() + line->size(), count);
    if ((type != '$' && type != '*') || problem != std::errc{} || end != line->data() + line->size() || count < -1 ||
        count > (type == '$' ? longest_reply_string : most_reply_items))
        return Error{invalid_reply};
    Reply reply;
    if (type == '$' && count >= 0) {
        auto const length = static_cast<std::size_t>(count);
        auto text = read_string(length, length <= longest_kept);
        if (!text) return text.failure();
        reply.text = std::move(*text);
        return reply;
    }
    for (; count > 0; --count) {
        auto item = read(longest_kept, depth + 1);
        if (!item) return item;
        reply.items.push_back(std::move(*item));
    }
    return reply;
}

}  // namespace clusterd::redis
