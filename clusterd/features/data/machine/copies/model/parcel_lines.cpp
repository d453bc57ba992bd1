#include "clusterd/features/data/machine/copies/model/parcel_lines.hpp"

#include "clusterd/wire/copy_messages.hpp"

#include <algorithm>

namespace clusterd::copying {
namespace {

constexpr char escape_byte = '\xF5';  // It never occurs in UTF-8.

}  // namespace

std::string line_of_parcel(files::Parcel const& parcel) {
    std::string const bytes = files::packed(parcel);
    std::string line(1, parcel_tag);
    line.reserve(bytes.size() + bytes.size() / 16);
    std::size_t feed = bytes.find('\n'), escape = bytes.find(escape_byte);
    for (std::size_t start = 0;;) {
        std::size_t const next = std::min(feed, escape);
        line.append(bytes, start, next - start);
        if (next == std::string::npos) return line;
        line.push_back(escape_byte);
        line.push_back(next == feed ? 'n' : 'e');
        start = next + 1;
        (next == feed ? feed : escape) = bytes.find(bytes[next], start);
    }
}

std::optional<files::Parcel> parcel_of_line(std::string_view line) {
    if (!line.starts_with(parcel_tag)) return std::nullopt;
    line.remove_prefix(1);
    std::string bytes;
    bytes.reserve(line.size());
    for (std::size_t next = line.find(escape_byte); next != std::string_view::npos; next = line.find(escape_byte)) {
        if (next + 1 == line.size()) return std::nullopt;
        bytes.append(line.substr(0, next)).push_back(line[next + 1] == 'n' ? '\n' : escape_byte);
        line.remove_prefix(next + 2);
    }
    try {
        return files::unpacked<files::Parcel>(bytes.append(line));
    } catch (files::Failure const&) {
        return std::nullopt;
    }
}

}  // namespace clusterd::copying
