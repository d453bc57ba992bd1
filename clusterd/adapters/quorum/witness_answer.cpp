#include "clusterd/adapters/quorum/witness_answer.hpp"

#include "clusterd/core/model/text.hpp"

#include <algorithm>

namespace clusterd {

namespace {

constexpr std::string_view header_blanks = " \t\r\n";

constexpr std::size_t most_headers = 64u << 10, longest_etag = 256;

char small(char c) { return c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c; }

bool named(std::string_view name, std::string_view expected) {
    return std::equal(name.begin(), name.end(), expected.begin(), expected.end(), [](char a, char b) { return small(a) == b; });
}

// It goes back to the server in a header of ours, so nothing may stand in it that ends one.
bool strong_etag(std::string_view text) {
    if (text.size() < 3 || text.size() > longest_etag || text.front() != '"' || text.back() != '"') return false;
    auto const inner = text.substr(1, text.size() - 2);
    return std::all_of(inner.begin(), inner.end(), [](char c) { return c > ' ' && c < 0x7f && c != '"'; });
}

}  // namespace

bool WitnessAnswer::header_line(std::string_view line) {
    headers_ += line.size();
    if (headers_ > most_headers) return false;
    if (line.starts_with("HTTP/")) {  // another answer begins: what came before was an interim one
        etag_.clear();
        weak_ = from_cache_ = false;
        return true;
    }
    auto const colon = line.find(':');
    if (colon == std::string_view::npos) return true;
    auto const name = line.substr(0, colon), value = trim(line.substr(colon + 1), header_blanks);
    if (named(name, "etag")) {
        weak_ = value.starts_with("W/");
        etag_ = strong_etag(value) ? std::string(value) : "";
    }
    if (named(name, "age")) from_cache_ = true;
    return true;
}

bool WitnessAnswer::body_part(std::string_view part) {
    if (part.size() > most_ - body_.size()) return false;
    body_.append(part);
    return true;
}

}  // namespace clusterd
