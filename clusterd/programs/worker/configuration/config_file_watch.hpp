// Keeps track of this node's cluster.xml, so that status can tell how the file relates to the active configuration.
//
// The file is checked once a second, and read only if it has changed. That happens on a thread of its own, because the worker's
// loop must never wait for a filesystem.
#pragma once

#include "clusterd/core/model/status.hpp"
#include "clusterd/platform/loop/io_thread.hpp"
#include "clusterd/platform/loop/loop.hpp"

#include <array>
#include <optional>
#include <string>
#include <vector>

namespace clusterd {

struct ConfigFileState {
    std::array<std::int64_t, 3> version{};  // The inode, the size and the time of the last change.
    std::int64_t modified_wall_ms = 0;
    std::string error;                // Why the file cannot be read, or its first error.
    std::vector<Hash> hashes;         // Of each form in which `apply` or a start could have stored it.
    std::vector<std::string> advice;  // The warnings of `clusterctl check`.
};

// Returns nothing if the file is still the one that `known` describes.
std::optional<ConfigFileState> read_config_file_state(std::string const& path, std::optional<ConfigFileState> const& known);
// Adds to `status` what there is to say about the file. `active` is the hash of the active configuration.
void warn_of_config_file(std::string const& path, ConfigFileState const& file, Hash const& active, Status& status);

class ConfigFileWatch {
public:
    ConfigFileWatch(Loop& loop, std::string path);
    void warn(Hash const& active, Status& status) const;

private:
    void check();

    Loop& loop_;
    std::string path_;
    std::optional<ConfigFileState> state_;
    Loop::HandlePtr timer_;
    IoThread thread_;
};

}  // namespace clusterd
