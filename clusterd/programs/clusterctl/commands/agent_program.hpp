// Finds cluster-agent, which has the drivers and the checks.
#pragma once

#include <unistd.h>
#include <filesystem>
#include <string>

namespace clusterd::tool {

inline std::string agent_program() {
    std::error_code failed;
    auto const self = std::filesystem::read_symlink("/proc/self/exe", failed);
    auto const here = failed ? std::filesystem::path("/usr/sbin") : self.parent_path();
    return access((here / "cluster-agent").c_str(), X_OK) == 0 ? here / "cluster-agent"
                                                               : here.parent_path() / "libexec/clusterd/cluster-agent";
}

}  // namespace clusterd::tool
