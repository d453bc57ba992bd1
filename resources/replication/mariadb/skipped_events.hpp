// Notices that an administrator has made the replica leave out transactions, although its position includes them.
#pragma once

#include "resources/replication/mariadb/control.hpp"
#include "resources/replication/mariadb/data_directory.hpp"
#include "resources/replication/mariadb/skip_notes.hpp"

namespace clusterd::mariadb {

class SkippedEvents {
public:
    explicit SkippedEvents(Settings const& settings) : directory_(settings.data, settings.user) {}

    // Call this just before the replica begins to follow.
    void begin(std::string const& error_log, Session& server, Instant deadline);
    // Says how transactions are left out, or returns an empty string.
    std::string find(ServerStatus const& status, std::string const& error_log, Session& server, Instant deadline);

private:
    DataDirectory const directory_;
    std::optional<std::uint64_t> log_read_;
    std::uint64_t stops_ = 0;
    SkipNotes notes_;
};

}  // namespace clusterd::mariadb
