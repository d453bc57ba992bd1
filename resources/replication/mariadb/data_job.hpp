// Work on the data directory that takes too long for a call of the engine. It runs in a thread while the server is stopped.
//
// A rebuild receives the primary's files from mariadb-backup (backup_sender.hpp). Where that is impossible, it loads a dump, and
// checks every value (exact_rows.hpp). The old data is not touched until the new data is complete.
#pragma once

#include "resources/replication/mariadb/backup_channel.hpp"
#include "resources/replication/mariadb/data_directory.hpp"
#include "resources/replication/mariadb/exact_rows.hpp"
#include "resources/replication/mariadb/tools.hpp"

#include <future>

namespace clusterd::mariadb {

class DataJob {
public:
    enum class Kind : std::uint8_t {
        prepare,  // Finishes or removes interrupted work, and creates the system tables in an empty directory.
        rebuild,  // Replaces the data with a copy of the primary's data.
        reload,   // The same, but always from a dump.
    };

    DataJob(Kind kind, Settings settings, DriverContext const& context);
    DataJob(DataJob const&) = delete;
    DataJob& operator=(DataJob const&) = delete;
    // Cancels the job, and waits for its thread.
    ~DataJob();

    Kind kind() const { return kind_; }
    std::string progress() const;
    // What the primary's node must know, for CopyState::attributes.
    std::map<std::string, std::string> attributes() const;
    bool asked_for_backup() const { return asked_for_backup_; }
    // It is absent while the job runs.
    std::optional<Result<Done>> outcome() const;

private:
    enum class Step : std::uint8_t { cleaning, receiving, recovering, dumping, installing, loading, replacing };

    Result<Done> run();
    Result<Done> build();
    Result<Done> replace_data();
    Result<Done> copy_primary();
    Result<std::string> find_backup_offer(Session& primary);
    Result<Done> keep_primary_still(Session& primary);
    Result<Done> lock_fragile_tables(Login const& login);
    Result<Done> watch_primary(Session& primary, std::future<Result<Done>> transfer);
    Result<Done> fetch_backup(Session& primary, std::string const& sender_key);
    Result<Done> receive_backup(std::string const& sender_key);
    Result<Done> recover_backup();
    Result<Done> dump_primary(Session& primary, Login const& login);
    Result<Done> write_dump(Login login);
    Result<Done> install();
    Result<Done> load_dump();
    Result<Done> launch_temporary_server(std::vector<std::string> const& options);
    Result<Done> start_temporary_server(Session& session);
    Result<std::string> await_temporary_server(int signal);
    Result<Done> store_position(Session& session);
    bool is_strict() const { return settings_.replication.mode == ReplicationMode::strict; }
    std::string temporary_socket() const { return settings_.socket + ".new"; }
    Login temporary_login() const;
    std::string temporary_log() const { return directory_.staging_path() + "/clusterd-rebuild.err"; }

    Kind const kind_;
    Settings const settings_;
    DataDirectory const directory_;
    GuardClient& guard_;
    ServerProcess server_;
    std::function<CopyView()> const view_;
    Tools tools_;
    ChannelKeys const keys_;
    std::string position_;  // The GTID position of the new data.
    ExactRows rows_;
    std::atomic<bool> asked_for_backup_ = false;
    std::atomic<std::uint64_t> received_bytes_ = 0;
    std::atomic<bool> cancelled_ = false;
    Session table_locks_{cancelled_};
    std::atomic<Step> step_ = Step::cleaning;
    std::shared_future<Result<Done>> outcome_;
};

}  // namespace clusterd::mariadb
