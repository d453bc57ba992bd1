// Work on the data directory that takes too long for a call of the engine. It runs in a thread while the server is stopped.
//
// A rebuild loads a dump of the primary into a temporary server. mariadb-backup would be faster, but it has to run on the
// primary's machine. The old data is not touched until the new data is complete.
#pragma once

#include "resources/common/one_shot.hpp"
#include "resources/replication/mariadb/data_directory.hpp"
#include "resources/replication/mariadb/settings.hpp"

#include <future>

namespace clusterd::mariadb {

class DataJob {
public:
    enum class Kind : std::uint8_t {
        prepare,  // Finishes or removes interrupted work, and creates the system tables in an empty directory.
        rebuild,  // Replaces the data with a copy of the primary's data.
    };

    DataJob(Kind kind, Settings settings, DriverContext const& context);
    DataJob(DataJob const&) = delete;
    DataJob& operator=(DataJob const&) = delete;
    // Cancels the job, and waits for its thread.
    ~DataJob();

    Kind kind() const { return kind_; }
    std::string progress() const;
    // It is absent while the job runs.
    std::optional<Result<Done>> outcome() const;

private:
    enum class Step : std::uint8_t { cleaning, dumping, installing, loading, replacing };

    Result<Done> run();
    Result<Done> build();
    Result<Done> dump_primary();
    Result<Done> install();
    Result<Done> load_dump();
    Result<Done> start_temporary_server(Session& session);
    Result<Done> run_tool(std::string const& name, std::vector<std::string> argv, CommandSettings const& how);
    std::string temporary_socket() const { return settings_.socket + ".new"; }
    std::string temporary_log() const { return directory_.staging_path() + "/clusterd-setup.err"; }

    Kind const kind_;
    Settings const settings_;
    DataDirectory const directory_;
    GuardClient& guard_;
    ServerProcess server_;
    OneShot tools_;
    std::atomic<bool> cancelled_ = false;
    std::atomic<Step> step_ = Step::cleaning;
    std::shared_future<Result<Done>> outcome_;
};

}  // namespace clusterd::mariadb
