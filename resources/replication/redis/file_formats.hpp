// What the contents of Redis's data files reveal about the server that wrote them. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace clusterd::redis {

inline constexpr std::size_t longest_snapshot_header = 256;
inline constexpr std::size_t longest_examined_log = 16U << 20;

struct SnapshotHeader {
    std::int64_t begun_s = 0;  // When the server began to write the file. It is 0 if the header does not say.
    std::string history;       // The replication id. It is empty if the header does not say.
};
// It is absent unless the bytes are the start of an RDB file.
std::optional<SnapshotHeader> read_snapshot_header(std::string_view start);

// Whether more than one server process wrote these commands of an append-only file. Each process begins with SELECT, and never
// selects the same database twice in a row.
bool shows_second_server(std::string_view commands);

}  // namespace clusterd::redis
