// The statements with which clusterd observes and controls the local MariaDB server. They all use one connection.
#pragma once

#include "resources/replication/mariadb/gtid.hpp"
#include "resources/replication/mariadb/settings.hpp"

namespace clusterd::mariadb {

struct ServerStatus {
    bool read_only = true;
    std::uint32_t server_id = 0;
    std::string version;
    bool durable = true;                   // The settings that flush and log each commit still have the values from the start.
    GtidList logged;                       // The end of the binary log, including commits that still wait for the replica.
    GtidList state;                        // The last entry of each server in the binary log.
    std::uint64_t awaited_group_size = 0;  // binlog_commit_wait_count.

    // Only for a primary.
    bool waiting = false;  // Commits wait for the replica.
    std::uint64_t acknowledging_replicas = 0;
    bool has_waiting_commit = false;

    // Only for a replica. One thread receives the primary's log into the relay log, and another thread applies the relay log.
    bool receiving = false;
    bool connected = false;
    bool applying = false;
    bool log_refused = false;  // The primary cannot send its log from the replica's position.
    bool runs_events = false;
    std::uint64_t unapplied_bytes = 0;
    GtidList received;
    GtidList applied;
    std::string receive_error;
    std::string apply_error;
    bool has_conflict = false;  // That error shows that the copy's data is not what the log has made it.
    std::string filter;         // The name of a setting that makes the replica leave out transactions.

    GtidList stored() const { return later_of(logged, applied); }
    std::uint64_t backlog() const { return log_position(later_of(applied, received)).offset - log_position(applied).offset; }
    // Once both threads have stopped, starting either one discards the relay log.
    bool can_apply_backlog() const { return apply_error.empty() && (receiving || applying); }
};

// Adds an event that changes no data to the log of a primary, on a connection of its own. It may wait for the replica.
Result<Done> log_test_event(Settings const& settings, Instant deadline);

// The same after a reset of the log: it drops the position from the server's time as a replica, which is now ahead of the log, and
// writes the events with which a history begins.
Result<Done> restart_log(Settings const& settings, Instant deadline);

class Control {
public:
    explicit Control(Settings settings) : settings_(std::move(settings)) {}

    // Connects if necessary. It first ends the previous connection of any engine, so that no old statement takes effect later.
    Result<Done> connect(Instant deadline);
    void disconnect() { session_.close(); }
    bool nobody_listens() const { return session_.nobody_listens(); }
    Session& session() { return session_; }

    Result<ServerStatus> status(Instant deadline);
    // Whether the server has anything that a new installation does not have.
    Result<bool> has_user_data(Instant deadline);

    Result<Done> start_replication(Login const& primary, std::string const& tls_options, GtidList const& position,
                                   Instant deadline);
    Result<Done> stop_receiving(ServerStatus const& status, Instant deadline);
    // A report or a backup on the replica may hold locks that the relay log or the promotion needs.
    Result<Done> end_readers(Instant deadline);
    // Discards the relay log.
    Result<Done> reset_replication(Instant deadline);

    // Deletes the binary logs and all GTIDs, so that no existing copy can follow this server. A log that is kept must have none of
    // the pair's GTIDs.
    Result<Done> forget_histories(bool keeps_log, Instant deadline);
    // Writes the first event of a new history.
    Result<Done> begin_history(Instant deadline);
    Result<Done> create_replication_account(Instant deadline);
    // Restores what a replica needs on a running primary: its account, and a binary log that still has a file.
    Result<Done> repair_for_replica(bool commits_wait, Instant deadline);
    Result<Done> set_waiting(bool waiting, Instant deadline);
    Result<Done> allow_writes(bool run_events, Instant deadline);
    // Lets the oldest waiting commit finish without an acknowledgement, provided that the replica has received the whole log.
    Result<Done> release_commit(LogPosition const& received, Instant deadline);

    // Returns false if commits that wait for the replica are in the way. Only killing the server ends those safely.
    Result<bool> forbid_writes(Instant deadline);
    // Gives the server the id for its next history, and disconnects the clients, whose sessions would keep the old id.
    Result<Done> end_history(Instant deadline);

private:
    Result<Done> take_over_control(Instant deadline);
    Result<Done> read_replica_status(ServerStatus& status, Instant deadline);
    Result<Done> read_primary_status(ServerStatus& status, Instant deadline);
    Result<Done> end_connections(std::string const& condition, Instant deadline, bool also_replicas = false);

    Settings const settings_;
    Session session_;
};

}  // namespace clusterd::mariadb
