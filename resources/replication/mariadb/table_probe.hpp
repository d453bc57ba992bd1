// Finds out whether the replica can really open and read its tables. A replica that cannot reports no id, so it is not current.
//
// Each round checks the permissions of all tables' files, and reads one row from each of the next 200 tables. A table that the
// primary cannot read either does not count. Tables may need plugins, so a round first follows those of the primary.
#pragma once

#include "resources/replication/mariadb/background.hpp"
#include "resources/replication/mariadb/control.hpp"
#include "resources/replication/mariadb/parts.hpp"

#include <set>

namespace clusterd::mariadb {

class TableProbe {
public:
    struct Round {
        std::string problem;
        Part next;  // The next round begins here. It is empty after the last table.
        std::set<std::string> plugins = {};
    };

    explicit TableProbe(Settings settings) : settings_(std::move(settings)) {}

    void look(ServerStatus const& status, CopyState& state);
    // The server has ended.
    void forget();

private:
    Settings const settings_;
    Round last_;
    bool has_seen_all_ = false;
    Instant due_ = long_ago;
    Background<Result<Round>> round_;
};

}  // namespace clusterd::mariadb
