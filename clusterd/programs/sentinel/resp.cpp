#include "clusterd/programs/sentinel/resp.hpp"

#include <algorithm>
#include <charconv>
#include <optional>

namespace clusterd::sentinel {
namespace {

constexpr std::string_view line_end = "\r\n";

// Reads a line such as "$5" at `position`, and moves `position` behind the line. The result is empty if the line is incomplete.
Result<std::optional<std::size_t>> read_length(std::string_view input, std::size_t& position, char type, std::size_t limit) {
    std::size_t const end = input.find(line_end, position);
    if (end == std::string_view::npos) return std::optional<std::size_t>();
    if (input[position] != type) return Error{std::string("expected '") + type + "'"};
    std::size_t length = 0;
    auto const [rest, failure] = std::from_chars(input.data() + position + 1, input.data() + end, length);
    if (failure != std::errc() || rest != input.data() + end || length > limit) return Error{"invalid length"};
    position = end + line_end.size();
    return std::optional(length);
}

Result<Request> parse_array(std::string_view input) {
    std::size_t position = 0;
    auto const count = read_length(input, position, '*', most_request_words);
    if (!count) return count.failure();
    if (!*count) return Request{};
    Request request;
    while (request.words.size() < **count) {
        auto const length = read_length(input, position, '$', largest_request);
        if (!length) return length.failure();
        if (!*length || input.size() - position < **length + line_end.size()) return Request{};
        if (input.substr(position + **length, line_end.size()) != line_end) return Error{"a string is longer than announced"};
        request.words.emplace_back(input.substr(position, **length));
        position += **length + line_end.size();
    }
    request.length = position;
    return request;
}

Result<Request> parse_inline(std::string_view input) {
    constexpr std::string_view blanks = " \t\r\n";
    std::size_t const end = input.find('\n');
    if (end == std::string_view::npos) return Request{};
    Request request{end + 1, {}};
    for (std::size_t start = input.find_first_not_of(blanks); start < end;) {
        if (request.words.size() == most_request_words) return Error{"too many words"};
        std::size_t const stop = input.find_first_of(blanks, start);
        request.words.emplace_back(input.substr(start, stop - start));
        start = input.find_first_not_of(blanks, stop);
    }
    return request;
}

}  // namespace

Result<Request> parse_request(std::string_view input) {
    input = input.substr(0, largest_request);
    auto request = input.starts_with('*') ? parse_array(input) : parse_inline(input);
    if (request && request->length == 0 && input.size() == largest_request) return Error{"the request is longer than 4096 bytes"};
    return request;
}

void Replies::line(char type, std::string_view text) {
    bytes_ += type;
    bytes_ += text;
    bytes_ += line_end;
}

void Replies::simple(std::string_view text) {
    line('+', text);
}

// An error may quote the client's words, which must not be able to end the line.
void Replies::error(std::string_view text) {
    std::string safe(text);
    std::ranges::replace_if(safe, [](char each) { return static_cast<unsigned char>(each) < ' '; }, ' ');
    line('-', safe);
}

void Replies::integer(std::size_t number) {
    line(':', std::to_string(number));
}

void Replies::bulk(std::string_view text) {
    line('$', std::to_string(text.size()));
    bytes_ += text;
    bytes_ += line_end;
}

void Replies::null_bulk() {
    bytes_ += version_ == 2 ? "$-1\r\n" : "_\r\n";
}

void Replies::null_array() {
    bytes_ += version_ == 2 ? "*-1\r\n" : "_\r\n";
}

void Replies::array(std::size_t size) {
    line('*', std::to_string(size));
}

void Replies::push(std::size_t size) {
    line(version_ == 2 ? '*' : '>', std::to_string(size));
}

void Replies::map(std::size_t size) {
    line(version_ == 2 ? '*' : '%', std::to_string(version_ == 2 ? 2 * size : size));
}

void Replies::fields(FieldList const& list) {
    map(list.size());
    for (auto const& [name, value] : list) {
        bulk(name);
        bulk(value);
    }
}

}  // namespace clusterd::sentinel
