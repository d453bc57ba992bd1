#include "resources/replication/redis/file_formats.hpp"

#include <charconv>

namespace clusterd::redis {
namespace {

// The `length` bytes that follow the label, or none.
std::string_view header_field(std::string_view header, std::string_view label, std::size_t length) {
    std::size_t const place = header.find(label);
    if (place == std::string_view::npos || header.size() - place < label.size() + length) return {};
    return header.substr(place + label.size(), length);
}

}  // namespace

std::optional<SnapshotHeader> read_snapshot_header(std::string_view start) {
    if (!start.starts_with("REDIS0") && !start.starts_with("VALKEY")) return std::nullopt;
    // A field consists of the byte 0372, the name with its length, and the value. The byte 0302 announces a 32-bit number.
    SnapshotHeader header{0, std::string(header_field(start, "\372\7repl-id\50", 40))};
    std::string_view const time = header_field(start, "\372\5ctime\302", 4);
    for (std::size_t index = time.size(); index > 0; --index)
        header.begun_s = header.begun_s * 256 + static_cast<unsigned char>(time[index - 1]);
    return header;
}

bool shows_second_server(std::string_view commands) {
    constexpr std::string_view select = "*2\r\n$6\r\nSELECT\r\n";
    std::string_view selected;
    for (;;) {
        bool const selects = commands.starts_with(select);
        if (selects) commands.remove_prefix(select.size());
        std::size_t const line_end = commands.find('\n');
        if (line_end == std::string_view::npos) return false;
        std::string_view const line = commands.substr(0, line_end);
        commands.remove_prefix(line_end + 1);
        if (line.starts_with('*') || line.starts_with('#')) continue;
        std::uint32_t length = 0;
        if (!line.starts_with('$') || std::from_chars(line.data() + 1, line.data() + line.size(), length).ec != std::errc{} ||
            commands.size() < std::size_t{length} + 2)
            return false;
        if (selects && selected == commands.substr(0, length)) return true;
        if (selects) selected = commands.substr(0, length);
        commands.remove_prefix(std::size_t{length} + 2);
    }
}

}  // namespace clusterd::redis
