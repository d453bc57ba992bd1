// See plain_http_response.hpp.
#include "agents/plain_http_response.hpp"

#include <boost/beast/http/basic_parser.hpp>
#include <boost/version.hpp>

namespace clusterd {
namespace {

namespace beast = boost::beast;

bool has_bare_line_feed(std::string_view text) {
    for (std::size_t at = text.find('\n'); at != std::string_view::npos; at = text.find('\n', at + 1))
        if (at == 0 || text[at - 1] != '\r') return true;
    return false;
}

bool may_begin_a_response(std::string_view text) {
    constexpr std::string_view start = "HTTP/1.";
    return text.starts_with(start) || start.starts_with(text);
}

bool has_folded_line(std::string_view header) {
    return header.find("\n ") != std::string_view::npos || header.find("\n\t") != std::string_view::npos;
}

enum class ChunkStart : std::uint8_t { incomplete, usual, unusual };

// Some versions of Beast fail an assertion if the last chunk arrives in parts, so Beast gets that chunk only when it is whole.
// The text may begin with the line end of the previous chunk.
ChunkStart classify_chunk_start(std::string_view text) {
    constexpr std::string_view line_end = "\r\n";
    constexpr std::size_t most_digits_in_curl = 16;
    if (text.starts_with(line_end)) text.remove_prefix(line_end.size());
    std::size_t const end = text.find(line_end);
    if (end == std::string_view::npos) return ChunkStart::incomplete;
    std::string_view const digits = text.substr(0, text.find_first_not_of("0123456789abcdefABCDEF"));
    if (digits.empty() || digits.size() > most_digits_in_curl) return ChunkStart::unusual;
    if (digits.find_first_not_of('0') != std::string_view::npos) return ChunkStart::usual;
    std::string_view const after_last_chunk = text.substr(end + line_end.size());
    if (after_last_chunk.size() < line_end.size()) return ChunkStart::incomplete;
    return after_last_chunk.starts_with(line_end) ? ChunkStart::usual : ChunkStart::unusual;  // Trailers are unusual.
}

}  // namespace

// Every error, whether Beast's or one of these callbacks', means that the response is unusual.
class PlainHttpResponse::Parser final : public beast::http::basic_parser<false> {
public:
    HttpAnswer const& answer() const { return answer_; }
    int status() const { return status_; }
    std::uint64_t body_received() const { return body_received_; }
    bool awaits_chunk() const { return is_header_done() && chunked() && left_in_chunk_ == 0; }

private:
    using ErrorCode = beast::error_code;
    using Text = beast::string_view;
    static constexpr auto unusual = beast::http::error::bad_value;

    void on_response_impl(int status, Text /*reason*/, int version, ErrorCode& error) override {
        status_ = status;
        version_ = version;
        if (status < 200 || status > 599 || (version != 10 && version != 11)) error = unusual;
    }

    void on_field_impl(beast::http::field field, Text name, Text value, ErrorCode& error) override {
        bool const other_coding = field == beast::http::field::transfer_encoding && (value != "chunked" || version_ != 11);
        // libcurl ignores a length that does not fit in 63 bits.
        bool const odd_length = field == beast::http::field::content_length && (value.find(',') != Text::npos || value.size() > 18);
        if (other_coding || odd_length) error = unusual;
        if (!answer_.header_line(std::string(name) + ": " + std::string(value))) error = unusual;
    }

#if BOOST_VERSION >= 109000
    void on_trailer_field_impl(beast::http::field /*field*/, Text /*name*/, Text /*value*/, ErrorCode& error) override {
        error = unusual;
    }
#endif

    std::size_t on_body_impl(Text body, ErrorCode& /*error*/) override {
        answer_.body_part({body.data(), body.size()});
        body_received_ += body.size();
        return body.size();
    }

    std::size_t on_chunk_body_impl(std::uint64_t /*remaining*/, Text body, ErrorCode& error) override {
        left_in_chunk_ -= body.size();
        return on_body_impl(body, error);
    }

    void on_chunk_header_impl(std::uint64_t size, Text /*extensions*/, ErrorCode& /*error*/) override { left_in_chunk_ = size; }

    void on_header_impl(ErrorCode& /*error*/) override {}
    void on_request_impl(beast::http::verb /*verb*/, Text /*method*/, Text /*target*/, int /*version*/,
                         ErrorCode& /*error*/) override {}
    void on_body_init_impl(boost::optional<std::uint64_t> const& /*length*/, ErrorCode& /*error*/) override {}
    void on_finish_impl(ErrorCode& /*error*/) override {}

    HttpAnswer answer_;
    std::uint64_t body_received_ = 0;
    int status_ = 0;
    int version_ = 0;
    std::uint64_t left_in_chunk_ = 0;
};

PlainHttpResponse::PlainHttpResponse(bool to_head_request) : parser_(std::make_unique<Parser>()) {
    parser_->skip(to_head_request);
    parser_->header_limit(max_framing);
    parser_->body_limit(boost::none);
}

PlainHttpResponse::~PlainHttpResponse() = default;

PlainHttpResponse::State PlainHttpResponse::receive(std::string_view bytes) {
    received_ += bytes.size();
    unparsed_ += bytes;
    if (received_ > max_bytes) return State::unusual;
    if (!parser_->is_header_done()) {
        std::size_t const end = unparsed_.find("\r\n\r\n");
        if (!may_begin_a_response(unparsed_)) return State::unusual;
        if (end == std::string::npos) return wait_for_more();
        std::string_view const header(unparsed_.data(), end);
        if (has_bare_line_feed(header) || has_folded_line(header)) return State::unusual;
    }
    std::size_t parsed = 0;
    beast::error_code error;
    while (!error && parsed < unparsed_.size()) {
        std::string_view const rest = std::string_view(unparsed_).substr(parsed);
        ChunkStart const chunk = parser_->awaits_chunk() ? classify_chunk_start(rest) : ChunkStart::usual;
        if (chunk == ChunkStart::unusual) return State::unusual;
        if (chunk == ChunkStart::incomplete) break;
        parsed += parser_->put(boost::asio::const_buffer(rest.data(), rest.size()), error);
        if (!error && (parser_->is_done() || parser_->answer().body_cut())) return State::complete;
    }
    if (!parser_->is_header_done() || (error && error != beast::http::error::need_more)) return State::unusual;
    unparsed_.erase(0, parsed);
    return wait_for_more();
}

// What is not parsed yet is never a part of the body. libcurl accepts a line feed alone as the end of a line, and would not wait.
PlainHttpResponse::State PlainHttpResponse::wait_for_more() const {
    return unparsed_.size() > max_framing || has_bare_line_feed(unparsed_) ? State::unusual : State::incomplete;
}

PlainHttpResponse::State PlainHttpResponse::connection_closed() const {
    if (received_ == 0) return State::empty;
    if (!parser_->is_header_done()) return State::unusual;
    return parser_->need_eof() ? State::complete : State::truncated;
}

std::uint64_t PlainHttpResponse::body_received() const {
    return parser_->body_received();
}

std::optional<std::uint64_t> PlainHttpResponse::content_length() const {
    if (!parser_->is_header_done()) return std::nullopt;
    auto const length = parser_->content_length();
    return length ? std::optional(*length) : std::nullopt;
}

CheckOutcome PlainHttpResponse::judge(HttpExpectation const& expected) const {
    return parser_->answer().judge(expected, parser_->status());
}

}  // namespace clusterd
