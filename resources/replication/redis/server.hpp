// Starts and stops the Redis server on this node, and carries the copy's id from a clean stop to the next start.
#pragma once

#include "resources/replication/file_activity.hpp"
#include "resources/replication/redis/identity.hpp"
#include "resources/replication/redis/live_settings.hpp"
#include "resources/replication/redis/own_log.hpp"
#include "resources/replication/redis/provenance.hpp"
#include "resources/replication/redis/roles.hpp"
#include "resources/replication/redis/server_output.hpp"

namespace clusterd::redis {

// What the parts of the engine share.
struct Instance {
    Instance(ResourceSpec const& resource, DriverContext const& context);

    // Reads the server's configuration, and updates `layout`.
    Result<RedisConfiguration> read_configuration();
    void record_files(Provenance::Phase phase) const { provenance.record(layout, phase); }

    Settings const settings;
    DataDirectory const directory;
    DataLayout layout{RedisConfiguration{}};
    Provenance provenance{directory};
    Client client;
    LiveSettings live{settings, client};
    OwnLog log{directory, client, live};
    Identity identity;
    bool may_have_lost_writes = false;  // The server was started after a crash, and has not replicated since.
    bool loaded_snapshot = false;       // That start has loaded no append-only file.
    ServerProcess process;
    FileActivity activity;
    std::unique_ptr<Roles> const roles;
};

class Server {
public:
    explicit Server(Instance& instance);

    Result<Done> start();
    // The state of a server that has been started. When the data is loaded, the identity leaves the phase `starting`.
    Result<CopyState> look_while_starting(int pid, Instant deadline);
    [[nodiscard]] CopyState look_while_stopped(std::string const& how_it_ended);
    // Sets the files of the stopped server aside. The empty server is then rebuilt like any other replica.
    Result<Done> start_without_data();

    // Lets the peer's replica catch up, saves the data, and stops the server. No more writes may arrive.
    // A save that is still making progress at the deadline continues, and the call may be repeated.
    Result<Done> stop_cleanly(Instant deadline);
    [[nodiscard]] bool is_stopping() const { return stopping_.has_value(); }
    Result<CopyState> look_while_stopping(ServerProcess::Status const& status);
    Result<Done> kill(Instant deadline);

    // Redis forgets its position when it loads an append-only file, so the position of the clean stop is reported instead.
    [[nodiscard]] LogPosition position(Info const& info) const;
    // Call this at each look at a running server. It limits the log's size, and repeats a save that has failed.
    void maintain(Info const& info, Instant deadline);

private:
    Result<RedisConfiguration> prepare_start();
    Result<Done> launch(RedisConfiguration const& own);
    [[nodiscard]] CopyState stored_state() const;
    bool files_have_changed();
    Result<Done> finish_start(Info const& loaded, Instant deadline);
    Result<CopyState> cancel_start(std::string const& cause, Instant deadline);
    Result<Done> begin_stop(Instant deadline);
    Result<Done> finish_stop();
    Result<Info> wait_until_quiet(Instant deadline);

    Instance& instance_;
    ServerOutput output_;
    std::string cancelled_start_;
    bool stop_requested_ = false;
    std::optional<CleanStop> stopping_;
    bool log_has_failed_ = false;
    bool data_refused_ = false;
    Instant stopped_since_ = forever;
    Instant damage_seen_ = forever;
    Instant next_size_check_ = long_ago;
    Instant next_save_ = long_ago;
    LogPosition loaded_position_;
    LogPosition saved_position_;
};

}  // namespace clusterd::redis
