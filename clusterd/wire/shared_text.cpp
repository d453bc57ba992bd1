// See shared_text.hpp.
#include "clusterd/wire/shared_text.hpp"

#include <algorithm>
#include <unordered_map>

namespace clusterd {
namespace {

constexpr std::size_t lines_a_piece = 64;  // on average
constexpr std::size_t least_piece = 512;   // bytes: or a line that stands everywhere might cut pieces that cost more than they hold

std::string_view first_piece(std::string_view text) {
    for (std::size_t begin = 0; begin < text.size();) {
        std::size_t const end = std::min(text.find('\n', begin), text.size() - 1) + 1;
        if (end >= least_piece && std::hash<std::string_view>{}(text.substr(begin, end - begin)) % lines_a_piece == 0) return text.substr(0, end);
        begin = end;
    }
    return text;
}

}  // namespace

SharedText::SharedText(std::string_view text, SharedText const& like) {
    std::unordered_map<std::string_view, std::shared_ptr<std::string const>> known;
    for (auto const& piece : like.pieces_) known.emplace(*piece, piece);
    while (!text.empty()) {
        std::string_view const piece = first_piece(text);
        auto const same = known.find(piece);
        pieces_.push_back(same != known.end() ? same->second : std::make_shared<std::string const>(piece));
        text.remove_prefix(piece.size());
    }
}

std::string SharedText::whole() const {
    std::string text;
    for (auto const& piece : pieces_) text += *piece;
    return text;
}

std::size_t SharedText::own_bytes() const {
    std::size_t bytes = 0;
    for (auto const& piece : pieces_) bytes += piece.use_count() == 1 ? piece->size() : 0;
    return bytes;
}

}  // namespace clusterd
