// The administrator's settings: which of them the replica gets, reloading them, and which wait for a restart.
#pragma once

#include "resources/replication/engine.hpp"
#include "resources/replication/postgres/local_server.hpp"
#include "resources/replication/postgres/tools.hpp"

namespace clusterd::postgres {

class Configuration {
public:
    Configuration(Installation const& installation, LocalServer& server, DriverContext const& context)
        : installation_(installation), server_(server), context_(context) {}

    // These implement the methods of Engine. The settings are the texts of files in the data directory.
    Result<SharedSettings> shared(Instant deadline);
    Result<Done> take(SharedSettings const& settings, bool server_runs, Instant deadline);
    Result<Done> reload(Instant deadline);

    void add_pending_restart(CopyState& state, Instant deadline);
    // The server has stopped.
    void reset();

private:
    Result<SharedSettings> read_files() const;
    Result<Done> write_files(SharedSettings const& files) const;
    Result<Done> check_syntax(Instant deadline);
    Result<Done> check(bool server_runs, Instant deadline);
    Result<Done> signal_server(Instant deadline);

    Installation const& installation_;
    LocalServer& server_;
    DriverContext const& context_;
    SharedSettings checked_;
    Instant next_look_ = long_ago;
    std::string pending_;
    bool lowers_limit_ = false;
};

}  // namespace clusterd::postgres
