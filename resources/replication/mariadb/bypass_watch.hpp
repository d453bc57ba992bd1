// Looks for changes that have bypassed the binary log, as with sql_log_bin = 0. A replica that differs reports no id.
//
// The server does not count such changes, but it knows when each table has changed, and about how many rows it has. A table for
// which the two servers disagree on that is compared, without a lock. That happens every 30 s, and before a planned move.
#pragma once

#include "resources/replication/mariadb/background.hpp"
#include "resources/replication/mariadb/control.hpp"
#include "resources/replication/mariadb/data_directory.hpp"
#include "resources/replication/mariadb/parts.hpp"

namespace clusterd::mariadb {

class BypassWatch {
public:
    struct Round {
        std::optional<Part> differing = {};
        std::map<Part, std::string> compared = {};  // What the servers said about each table when it was last compared.
    };

    explicit BypassWatch(Settings settings);

    // Returns false while the primary's question for a proof (write_proof.hpp) should wait.
    bool look(ServerStatus const& status, CopyView const& cluster, CopyState& state);
    bool has_difference() const { return last_.differing.has_value(); }
    // The copy is about to be replaced.
    void forget();

private:
    void remember(Round round);

    Settings const settings_;
    DataDirectory const directory_;
    Round last_;
    std::string question_;  // The primary's latest.
    Instant answer_due_ = long_ago;
    Instant due_ = long_ago;
    Background<Result<Round>> round_;
};

}  // namespace clusterd::mariadb
