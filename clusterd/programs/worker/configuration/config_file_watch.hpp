// Keeps this node's cluster.xml equal to the active configuration, unless somebody has edited the file. Status then says so.
//
// The file is checked once a second, and read only if it has changed. That happens on a thread of its own, because the worker's
// loop must never wait for a filesystem. The loop is not woken while the file is current. inotify is not used, because closing its
// descriptor takes up to 20 ms, which would delay the replacement of a killed worker.
#pragma once

#include "clusterd/core/model/result.hpp"
#include "clusterd/core/model/status.hpp"
#include "clusterd/platform/loop/io_thread.hpp"
#include "clusterd/platform/loop/loop.hpp"

#include <array>
#include <future>
#include <optional>
#include <string>
#include <vector>

namespace clusterd {

class Node;
class RevisionKeeper;

struct ConfigFileState {
    std::array<std::int64_t, 3> version{};  // The inode, the size and the time of the last change.
    std::int64_t modified_wall_ms = 0;
    std::string error;                // Why the file cannot be read, or its first error.
    std::vector<Hash> hashes;         // Of each form in which `apply` or a start could have stored it.
    std::vector<std::string> advice;  // The warnings of `clusterctl check`.
    bool was_active = false;          // This very version of the file has held the active configuration.
};

// Returns nothing if the file is still the one that `known` describes.
std::optional<ConfigFileState> read_config_file_state(std::string const& path, std::optional<ConfigFileState> const& known);
// Replaces the file if it is still the one that `known` describes. A symbolic link and a read-only file are left alone.
Result<Done> update_config_file(std::string const& path, ConfigFileState const& known, std::string const& xml);
// Adds to `status` what there is to say about the file. `active` is the hash of the active configuration.
void warn_of_config_file(std::string const& path, ConfigFileState const& file, Hash const& active, Status& status);

class ConfigFileWatch {
public:
    ConfigFileWatch(Loop& loop, Node const& node, RevisionKeeper const& history, std::string path);
    void after_step();
    void warn(Hash const& active, Status& status) const;

private:
    void check();
    bool is_current() const;
    ConfigPtr due_update() const;  // Null if the file is to stay as it is.

    Loop& loop_;
    Node const& node_;
    RevisionKeeper const& history_;
    std::string path_;
    std::optional<ConfigFileState> state_;
    Instant next_attempt_ = long_ago;  // It is later after an update has failed.
    Loop::HandlePtr timer_;
    IoThread thread_;
    std::optional<std::promise<void>> patience_;  // While it exists, the thread waits for a change of the file.
};

}  // namespace clusterd
