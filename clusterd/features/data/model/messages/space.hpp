// The lines between the duty "space" and its job. The duty also passes the job's answer to the peer.
#pragma once

#include "clusterd/core/model/result.hpp"

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace clusterd {

struct FilesystemSpace {
    std::string resource = {};  // The <filesystem>. It is empty for the filesystem that holds this node's copies.
    std::string path = {};
    std::int64_t total_bytes = 0;
    std::int64_t free_bytes = 0;
    std::int64_t total_inodes = 0;
    std::int64_t free_inodes = 0;
    bool grows = false;       // The job then answers when its use has changed, or after some seconds.
    bool is_held = false;     // It is held offline, so the job reads `device`.
    std::string device = {};  // Only for ext3 and ext4.
    bool has_errors = false;

    int percent() const;  // Of the bytes or the inodes, whichever are scarcer.
    bool operator==(FilesystemSpace const&) const = default;
};

// The answer of the job "grow". After a success, the message is empty unless something has grown.
struct GrowthOutcome {
    std::int64_t code = 0;
    std::string message;
};
std::string space_json(GrowthOutcome const& outcome);
GrowthOutcome parse_growth_outcome(std::string_view line);

// A question has the last sizes. In its answer, a filesystem that is not mounted or is read-only appears only if it has errors.
std::string space_json(std::vector<FilesystemSpace> const& filesystems);
Result<std::vector<FilesystemSpace>> parse_space(std::string_view line);

}  // namespace clusterd
