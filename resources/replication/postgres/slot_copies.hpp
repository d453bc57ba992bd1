// Keeps a copy of each replication slot on the replica, so that subscribers and outside replicas continue after a promotion.
#pragma once

#include "clusterd/core/model/copy_orders.hpp"
#include "resources/replication/postgres/local_server.hpp"
#include "resources/replication/postgres/slot_round.hpp"

#include <future>

namespace clusterd::postgres {

bool has_logical_slots(DataDirectory const& data);

class SlotCopies {
public:
    SlotCopies(Installation const& installation, LocalServer& server, DriverContext const& context)
        : installation_(installation), server_(server), context_(context) {}
    SlotCopies(SlotCopies const&) = delete;
    SlotCopies& operator=(SlotCopies const&) = delete;
    ~SlotCopies() { cancelled_ = true; }

    // Completes the state of a running server. It never waits for the peer.
    void look(ServerView const& view, CopyState& state, Instant deadline);
    // The server has stopped, or has stopped following.
    void reset();

    // Writes the slots for which the replica has asked to be restarted. The server is about to start.
    void install();
    void after_promotion(Instant deadline);

private:
    struct Rounds {
        SlotRound logical;
        SlotRound physical;
        bool have_files() const { return !logical.files.empty() || !physical.files.empty(); }
        bool have_problem() const { return !logical.problem.empty() || !physical.problem.empty(); }
    };

    void look_at_primary(ServerView const& view, CopyState& state, Instant deadline);
    void look_at_physical_slots(CopyState& state, Instant deadline);
    void look_at_replica(CopyState& state);
    void ask_for_restart(CopyState& state);
    void advance_rounds(CopyProperties const& primary);
    void hold_subscribers_behind(std::string const& slot, Instant deadline);
    std::optional<CopyState> peer() const { return context_.copy_view ? context_.copy_view().peer : std::nullopt; }

    Installation const& installation_;
    LocalServer& server_;
    DriverContext const& context_;

    std::string recorded_names_;
    std::optional<std::string> awaited_slot_;  // The value that synchronized_standby_slots was last given.

    PostgresRow physical_slots_;
    Instant next_physical_look_ = long_ago;

    std::optional<Rounds> last_;
    std::string last_positions_;
    Instant last_began_ = long_ago;
    Instant failing_since_ = forever;
    Instant joining_until_ = long_ago;
    std::map<std::string, std::string> due_files_;
    Instant due_until_ = long_ago;
    int fruitless_restarts_ = 0;
    Instant last_restart_ = long_ago;
    std::atomic<bool> cancelled_ = false;
    std::future<Rounds> round_;  // It is last, because its destructor waits for the thread.
};

}  // namespace clusterd::postgres
