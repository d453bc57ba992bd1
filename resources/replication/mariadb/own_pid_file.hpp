// The server's pid file is in its data directory, as the sign of a crash. Tools such as monit read the one in its settings.
#pragma once

#include "clusterd/platform/os/files.hpp"
#include "resources/replication/mariadb/file_access.hpp"
#include "resources/replication/mariadb/settings.hpp"

namespace clusterd::mariadb {

// The id 0 removes the file. Settings that name another socket are those of another server.
inline void publish_pid(Settings const& settings, ServerOptions options, int pid) {
    std::string const path = options["pid-file"];
    if (!path.starts_with('/') || path.starts_with(settings.data) ||
        (options.contains("socket") && options["socket"] != settings.socket))
        return;
    (void)as_user(settings.user, [&] {
        return pid == 0 ? fs::remove(path) : static_cast<bool>(os::replace_file(path, std::to_string(pid) + "\n", {.mode = 0660}));
    });
}

}  // namespace clusterd::mariadb
