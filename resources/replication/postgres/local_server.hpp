// The superuser's connections to the server on this node: what they read, and how they change a setting safely.
#pragma once

#include "resources/replication/postgres/connection.hpp"
#include "resources/replication/postgres/history.hpp"
#include "resources/replication/postgres/installation.hpp"
#include "resources/replication/postgres/server_children.hpp"

namespace clusterd::postgres {

inline constexpr char const* control_application = "clusterd-control";

struct ServerView {
    bool primary = false;
    LogEnd end;  // A primary has flushed the log up to here. A replica has flushed or replayed it up to here.
    std::string synchronous_standby;

    bool has_source = false;  // primary_conninfo is set.
    bool streaming = false;
    Lsn replayed = 0;
    bool replay_idle = false;  // The replica has replayed all the log that it has.
    bool replay_paused = false;

    std::optional<Lsn> acknowledged;
    std::string impostor;  // The address of another receiver with the replica's name, which has just been disconnected.
};

// Logs in as the superuser through the Unix socket.
Result<Done> log_in_locally(PostgresSession& connection, Installation const& installation, PostgresSession::Parameters parameters,
                            Instant deadline, bool verbose = false);

class LocalServer {
public:
    explicit LocalServer(Installation const& installation) : installation_(installation) {}

    void disconnect();
    bool is_connected() const { return control_.is_open(); }
    // Opens another connection that a later agent host will also end.
    Result<Done> open(PostgresSession& connection, Instant deadline, bool replication = false) const;
    Result<PostgresRow> query(std::string const& statement, Instant deadline);
    // Repeats the query until its first value is true. `what` completes "timed out waiting for".
    Result<Done> await(std::string const& condition, std::string const& what, Instant deadline);
    Result<std::string> verifier(std::string const& password) { return control_.verifier(replication_role, password); }

    Result<ServerView> view(Instant deadline);
    // A user has created a role, a database or any other object.
    Result<bool> has_user_objects(Instant deadline);
    // The place and cause of an error for which the server ignores every reload. It is empty if there is none.
    Result<std::string> reload_obstacle(Instant deadline);

    // Ends the connections of an earlier agent host, and those that this one has given up. A statement that is still pending in one
    // of them could otherwise undo a later change.
    Result<Done> end_earlier_connections(Instant deadline);
    // Returns when the postmaster has read the new value. Other processes of the server may still use the old one.
    Result<Done> set(std::string const& name, std::string const& value, Instant deadline);

private:
    Result<Done> connect(Instant deadline);
    Result<Done> store_setting(std::string const& name, std::string const& value, Instant deadline);
    Result<Done> add_replica_view(ServerView& view, Instant deadline);
    bool restores_in_vain(Lsn replayed);
    Result<Done> add_primary_view(ServerView& view, Instant deadline);

    Installation const& installation_;
    PostgresSession control_;
    PostgresSession replication_;  // Only a replication command tells the timeline of a replica.
    std::string system_;
    bool alone_ = false;  // No earlier connection is left.
    Lsn replayed_ = 0;
    RestoreWatch restores_;  // It counts since the replay has reached `replayed_`.
};

}  // namespace clusterd::postgres
