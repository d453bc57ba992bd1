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
    bool operator==(FilesystemSpace const&) const = default;
};

// A question has only the names and paths. Its answer omits what is not mounted, or is read-only.
std::string space_json(std::vector<FilesystemSpace> const& filesystems);
Result<std::vector<FilesystemSpace>> parse_space(std::string_view line);

}  // namespace clusterd
