// Recognises a container's cgroup by its name. The guard includes this file, so it uses only libc.
#pragma once

#include <cstring>
#include <initializer_list>

namespace clusterd::os {

inline constexpr int deepest_container_cgroup = 6;
inline constexpr std::size_t container_id_length = 64;

// The engines name a container's cgroup ID, docker-ID.scope, libpod-ID or libpod-ID.scope. The group libpod-conmon-ID.scope holds
// podman's monitor, which must survive to record the exit. The result is null for any other name.
inline char const* container_id_in(char const* group) {
    for (char const* prefix : {"docker-", "libpod-"})
        if (std::strncmp(group, prefix, std::strlen(prefix)) == 0) group += std::strlen(prefix);
    if (std::strspn(group, "0123456789abcdef") != container_id_length) return nullptr;
    char const* const suffix = group + container_id_length;
    return *suffix == 0 || std::strcmp(suffix, ".scope") == 0 ? group : nullptr;
}

}  // namespace clusterd::os
