#include "clusterd/platform/machine/container_engine.hpp"

#include "clusterd/core/model/text.hpp"
#include "clusterd/platform/machine/system.hpp"
#include "clusterd/platform/os/run_child.hpp"

#include <fmt/format.h>

#include <filesystem>

namespace clusterd::machine {

bool has_engine(std::string const& engine) {
    std::error_code error;
    return !program_path(engine).empty() && (engine == "podman" || std::filesystem::exists("/run/docker.pid", error));
}

Result<std::string> ask_engine(std::string const& engine, std::vector<std::string> arguments, Duration timeout) {
    constexpr std::size_t longest_quote = 400;
    std::string const command = fmt::format("{} {}", engine, arguments.at(0));
    // The user's environment could choose another engine, and podman would pass its proxies on to a new container.
    arguments.insert(arguments.begin(), {"env", "-i", "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin",
                                         "HOME=/root", fmt::format("DOCKER_HOST=unix://{}", docker_socket), engine});
    auto run = os::run_child(
        {.argv = std::move(arguments)},
        {.timeout = timeout, .max_output = 32U << 20U, .errors = os::ErrorOutput::separate, .kill_on_excess_output = true});
    if (!run) return Error{fmt::format("{} cannot be run: {}", command, run.error())};
    if (run->success()) return std::move(run->output);
    if (run->end != os::RunEnd::exited) return Error{command + " did not finish in time, or printed too much"};
    std::string_view const errors = trim_end(run->errors);
    return Error{fmt::format("{} failed: {}", command, errors.substr(errors.rfind('\n') + 1, longest_quote))};
}

}  // namespace clusterd::machine
