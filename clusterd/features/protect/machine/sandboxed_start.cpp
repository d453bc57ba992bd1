#include "clusterd/features/protect/machine/sandboxed_start.hpp"

#include "clusterd/platform/os/run_child.hpp"

#include <unistd.h>
#include <filesystem>

namespace clusterd::applications {

procedures::SandboxedStart start_in_sandbox(procedures::Texts const& units, std::string const& address,
                                            procedures::Texts const& hidden) {
    std::error_code error;
    auto const here = std::filesystem::read_symlink("/proc/self/exe", error).parent_path();
    std::string program = here / "cluster-agent";
    if (::access(program.c_str(), X_OK) != 0) program = here.parent_path() / "libexec/clusterd/cluster-agent";
    auto const run = os::run_child(
        {.argv = {program, "--rehearse", procedures::pack(units), address, procedures::pack(hidden)}},
        {.timeout = std::chrono::seconds(90), .max_output = procedures::longest_action_line, .errors = os::ErrorOutput::discarded});
    if (!run || !run->success()) return {.obstacle = program + " has failed"};
    return procedures::unpack<procedures::SandboxedStart>(run->output);
}

}  // namespace clusterd::applications
