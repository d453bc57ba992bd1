// Lists the replicas and WAL receivers outside the pair, and says why one of them does not continue (core/model/copy_outside.hpp).
#pragma once

#include "clusterd/core/model/copy_outside.hpp"
#include "resources/replication/postgres/local_server.hpp"

namespace clusterd::postgres {

class OutsideWatch {
public:
    OutsideWatch(Installation const& installation, LocalServer& server) : installation_(installation), server_(server) {}

    // Completes the state of a running server. It queries the server at most every two seconds.
    void look(ServerView const& view, CopyView const& cluster, CopyState& state, Instant deadline);
    // The server has stopped.
    void reset();

private:
    struct Receiver;
    // A receiver had reached `position` at `time`, and the peer's replica has not confirmed that much yet.
    struct Lead {
        Lsn position = 0;
        Instant time;
    };

    void survey(ServerView const& view, CopyView const& cluster, Instant deadline);
    void judge_absence(Receiver const& receiver, ServerView const& view, Instant since);
    void judge_lead(std::vector<Receiver> const& receivers, ServerView const& view);
    void judge_own_setting(Instant deadline);

    Installation const& installation_;
    LocalServer& server_;
    Instant next_survey_ = long_ago;
    bool was_primary_ = false;
    std::vector<OutsideReplica> replicas_;
    std::vector<OutsideWarning> warnings_;
    std::map<std::string, Instant> absent_since_;
    std::map<std::string, Lead> leads_;
    std::string impostor_;
    Instant impostor_shown_until_ = long_ago;
};

}  // namespace clusterd::postgres
