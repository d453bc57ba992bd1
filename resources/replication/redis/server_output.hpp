// What a Redis server writes. Its standard output and error go to a file of clusterd, and its log goes there too unless the
// setting `logfile` names another file.
#pragma once

#include "clusterd/platform/os/unique_fd.hpp"
#include "resources/replication/redis/data_directory.hpp"

#include <sys/types.h>
#include <string>

namespace clusterd::redis {

struct StartFailure {
    std::string last_words;  // One line, which also names the log.
    bool damaged_data = false;
};

class ServerOutput {
public:
    explicit ServerOutput(DataDirectory const& directory) : directory_(directory), output_{directory.path(output_file)} {}

    // Opens the file for a new server; the descriptor is empty if that fails. `log` is read only if it belongs to `user`.
    UniqueFd begin(std::string log, uid_t user);
    // What the latest server wrote before it exited during its start.
    [[nodiscard]] StartFailure start_failure() const;
    // Cuts clusterd's file down to its newest MiB when it has grown beyond 8 MiB.
    void limit_size();

private:
    struct File {
        std::string path;
        off_t begun_at = 0;
    };
    [[nodiscard]] UniqueFd open_log() const;
    [[nodiscard]] UniqueFd open_output(int flags) const;

    DataDirectory const& directory_;
    File output_;
    File log_;
    uid_t user_ = 0;
};

}  // namespace clusterd::redis
