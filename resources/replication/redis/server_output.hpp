// The file that receives a Redis server's standard output and error. It is the server's log, unless `logfile` names another.
#pragma once

#include "clusterd/platform/os/unique_fd.hpp"

#include <sys/types.h>
#include <string>

namespace clusterd::redis {

class ServerOutput {
public:
    explicit ServerOutput(std::string path) : path_(std::move(path)) {}

    // Opens the file for a new server. The descriptor is empty if the file cannot be created.
    UniqueFd begin();
    // The end of what the latest server has written, as one line.
    [[nodiscard]] std::string last_words() const;
    // Cuts the file down to its newest MiB when it has grown beyond 8 MiB.
    void limit_size();

private:
    [[nodiscard]] UniqueFd open_file(int flags) const;

    std::string const path_;
    off_t begun_at_ = 0;
};

}  // namespace clusterd::redis
