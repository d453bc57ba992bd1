// Notices signs that the copies may have drifted apart although the log has arrived, and marks the copy as unverified.
#pragma once

#include "resources/replication/mariadb/data_directory.hpp"
#include "resources/replication/mariadb/settings.hpp"

namespace clusterd::mariadb {

class Drift {
public:
    explicit Drift(Settings settings) : settings_(std::move(settings)), directory_(settings_.data, settings_.user) {}

    // Earlier versions trusted the tables outside InnoDB after a crash.
    void note_copy_of_earlier_version() const;
    void note_other_time_zone() const;
    // A privileged client can choose statement logging for its session. The server then reports unsafe statements in its error
    // log. This reads the log from `offset` on, and advances that.
    void read_error_log(std::string const& log, std::uint64_t& offset);
    void describe(CopyState& state);

private:
    Settings const settings_;
    DataDirectory const directory_;
    std::string log_with_unsafe_statement_;
};

}  // namespace clusterd::mariadb
