// Finds out whether the WAL archive, on which the backups depend, is incomplete.
#pragma once

#include "resources/replication/postgres/local_server.hpp"

namespace clusterd::postgres {

// A file in the work directory with such a prefix and a segment's name is reported until an operator deletes it.
inline constexpr std::string_view archive_gap_prefix = "gap-";
inline constexpr std::string_view refused_segment_prefix = "refused-";

class ArchiveWatch {
public:
    // Returns sentences for CopyState::warning, each followed by a space.
    std::string check(Installation const& installation, LocalServer& server, Instant deadline);

private:
    std::string archived_count_;
    Instant stalled_since_ = forever;
};

}  // namespace clusterd::postgres
