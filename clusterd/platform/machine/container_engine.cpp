#include "clusterd/platform/machine/container_engine.hpp"

#include "clusterd/platform/machine/system.hpp"
#include "clusterd/platform/os/run_program.hpp"

#include <fmt/format.h>

#include <filesystem>

namespace clusterd::machine {

bool has_engine(std::string const& engine) {
    std::error_code error;
    return !program_path(engine).empty() && (engine == "podman" || std::filesystem::exists("/run/docker.pid", error));
}

Result<std::string> ask_engine(std::string const& engine, std::vector<std::string> arguments, Duration timeout) {
    std::string const command = fmt::format("{} {}", engine, arguments.at(0));
    // The user's environment could choose another engine, and podman would pass its proxies on to a new container.
    arguments.insert(arguments.begin(), {"env", "-i", "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin",
                                         "HOME=/root", fmt::format("DOCKER_HOST=unix://{}", docker_socket), engine});
    auto result = os::run_program(std::move(arguments), {.timeout = timeout, .ends_with_caller = false});
    if (result.code == 0) return std::move(result.out);
    return Error{fmt::format("{} failed: {}", command, result.failure)};
}

}  // namespace clusterd::machine
