// Gives the replica the rows of the primary's MEMORY tables, which neither a restart nor a rebuild keeps.
//
// Whenever a copy with such tables begins to follow, it first catches up with slave_exec_mode = IDEMPOTENT, so that changes of
// missing rows are skipped. Each table is then copied while writes to it wait. Until then, the replica reports no id.
#pragma once

#include "resources/replication/mariadb/background.hpp"
#include "resources/replication/mariadb/control.hpp"
#include "resources/replication/mariadb/data_directory.hpp"

namespace clusterd::mariadb {

class MemoryTables {
public:
    explicit MemoryTables(Settings settings);

    // Call this just before the replica begins to follow.
    Result<Done> note_following(Session& server, Instant deadline);
    void look(ServerStatus const& status, Session& server, CopyState& state, Instant deadline);

private:
    Settings const settings_;
    DataDirectory const directory_;
    std::string usual_mode_;  // The administrator's slave_exec_mode. It is empty unless the tables must be copied.
    std::string failure_;
    Instant next_attempt_ = long_ago;
    Background<Result<Done>> copying_;
};

}  // namespace clusterd::mariadb
