// Keeps the demotion of a primary short. Clients wait from the start of its shutdown until its log has ended.
#pragma once

#include "resources/replication/postgres/local_server.hpp"

namespace clusterd::postgres {

// Writes the changed pages before a planned move, while clients are still served. See core/model/copy_work.hpp.
class MovePreparation {
public:
    explicit MovePreparation(LocalServer& server) : server_(server) {}

    void look(ServerView const& view, CopyView const& cluster, CopyState& state, Instant deadline);
    void reset();

private:
    bool has_much_to_write(Lsn end, Instant deadline);
    bool checkpoints_are_done(Instant deadline);

    LocalServer& server_;
    Lsn redo_ = 0;
    Instant next_redo_check_ = long_ago;
    PostgresSession session_;
    Instant replay_awaited_until_ = forever;
    int checkpoints_ = 0;
    Instant checkpoint_began_ = long_ago;
};

enum class ShutdownEnd : std::uint8_t { exited, archiving, checkpointing };

// Requests a fast shutdown. If it `hurries`, it returns once the last checkpoint is written and only the archiver still works.
// A server that is still busy with that checkpoint at the deadline can commit nothing more, and is left to finish.
Result<ShutdownEnd> end_log(Installation const& installation, ServerProcess& process, bool hurries, Instant deadline);

// For a server that is `checkpointing`: a replica at this position has every acknowledged commit. `seen` is from the last look.
Result<LogPosition> position_after_commits(Installation const& installation, DriverContext const& context, LogEnd const& seen);

// Disconnects subscribers and further replicas. One that does not confirm the end of the log would hold up a shutdown forever.
void end_other_senders(Installation const& installation, int postmaster);

}  // namespace clusterd::postgres
