// An OCF agent as a program: its path, the environment of its actions, and its exit codes (Resource Agent API 1.1).
#pragma once

#include "config/resource_types/ocf_metadata.hpp"
#include "resources/common/one_shot.hpp"

#include <string>
#include <string_view>

namespace clusterd {

namespace ocf_exit {

inline constexpr int none = -1;  // The action did not run, or was killed.
inline constexpr int success = 0;
inline constexpr int err_generic = 1;
inline constexpr int err_args = 2;
inline constexpr int err_unimplemented = 3;
inline constexpr int err_perm = 4;
inline constexpr int err_installed = 5;
inline constexpr int err_configured = 6;
inline constexpr int not_running = 7;
inline constexpr int running_promoted = 8;
inline constexpr int failed_promoted = 9;
inline constexpr int degraded = 190;
inline constexpr int degraded_promoted = 191;

int code_of(OneShotResult const& result);
// Another attempt on this node cannot help.
inline bool lasting(int code) {
    return code >= err_args && code <= err_configured;
}

}  // namespace ocf_exit

class OcfProgram {
public:
    explicit OcfProgram(ResourceSpec resource);

    [[nodiscard]] std::string const& path() const { return path_; }
    // Why the agent cannot be run on this node. It is empty if the agent is installed.
    [[nodiscard]] std::string installation_problem() const;

    // The environment of an action. `every` is 0 unless the action is a recurring monitor. It fails if a secret cannot be read.
    [[nodiscard]] Result<CommandSettings> settings(std::string_view action, int level, Instant deadline, Duration every) const;

    // Puts the names of the resource and the agent before `what`.
    [[nodiscard]] std::string say(std::string const& what) const;
    [[nodiscard]] std::string what_happened(std::string_view action, OneShotResult const& result) const;

    // The result of the action meta-data. An agent that prints nothing readable suggests nothing.
    static OcfMetadata metadata_in(OneShotResult const& result);

private:
    ResourceSpec resource_;
    std::string provider_;
    std::string type_;
    std::string path_;
};

}  // namespace clusterd
