// The two records that carry a Redis copy's id, and their text. Pure. A record has at most 4 KiB.
#pragma once

#include "clusterd/core/model/copies.hpp"

#include <optional>
#include <string>

namespace clusterd::redis {

inline constexpr std::size_t longest_record = 4096;

// Written to the data directory after the server has saved everything and exited.
struct CleanStop {
    CopyId id = 0;
    std::uint64_t keys = 0;
    bool has_data = false;
    LogPosition position;
    std::string snapshot;  // The name of the RDB file.
    std::string stamp;     // That file's size and modification time.
    bool operator==(CleanStop const&) const = default;
};
std::string encode(CleanStop const& stop);
std::optional<CleanStop> decode_clean_stop(std::string const& text);

// Kept in the run directory while the server runs, for the next agent host.
struct RunRecord {
    enum class Phase : std::uint8_t { starting, steady, rebuilding };
    Phase phase = Phase::starting;
    CopyId id = 0;
    bool operator==(RunRecord const&) const = default;
};
std::string encode(RunRecord const& record);
std::optional<RunRecord> decode_run_record(std::string const& text);

}  // namespace clusterd::redis
