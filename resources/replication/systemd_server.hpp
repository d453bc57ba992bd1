// Lets systemd run a replicated server, with the settings of its packaged unit (docs/internals/replication.md).
//
// A record in the run directory names the unit and its process. systemd is therefore asked only at a start and after an exit, and
// a promotion or a kill never waits for it.
#pragma once

#include "clusterd/platform/os/systemd_manager.hpp"
#include "resources/replication/server_launch.hpp"

namespace clusterd {

// It is false for a daemon that a test or the demo has started, which must leave the machine's own units alone.
bool may_manage_units();

class SystemdServer {
public:
    struct Record {
        std::string unit = {};  // It is empty if systemd has not started the last server.
        std::string cgroup = {};
        int pid = 0;           // It is -1 until systemd has told it, and 0 after the exit.
        int wait_status = -1;  // It is -1 if it is not known.
    };

    explicit SystemdServer(std::string resource);

    // After an error, systemd has not been asked to start anything.
    Result<Done> start(std::string const& packaged, ServerLaunch const& launch) const;
    Result<Record> look() const;
    // Kills all processes, and forgets the server.
    Result<Done> kill() const;
    // For further notes that last until a reboot.
    std::string path(char const* suffix) const { return record_path_ + suffix; }

private:
    Record stored() const;
    bool store(Record const& record) const;
    Result<Done> write_unit(SystemdManager& systemd, std::string const& packaged, ServerLaunch const& launch) const;
    Result<Record> learn_process(SystemdManager& systemd, Record record) const;
    Record conclude(Record record) const;

    std::string resource_;
    std::string record_path_;
};

}  // namespace clusterd
