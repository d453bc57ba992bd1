// Reads a replica's error log, which alone tells of a skip that began and ended between two looks. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

namespace clusterd::mariadb {

struct SkipNotes {
    bool skipped = false;
    std::optional<std::uint64_t> stopped_at;  // The offset of the applying thread, while that thread is stopped.

    // Takes whole lines. DataDirectory::read_log() limits their size.
    void read(std::string const& lines);
};

}  // namespace clusterd::mariadb
