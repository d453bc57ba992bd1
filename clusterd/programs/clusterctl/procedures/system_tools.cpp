#include "clusterd/programs/clusterctl/procedures/system_tools.hpp"

#include "clusterd/core/model/text.hpp"
#include "clusterd/platform/os/run_program.hpp"

#include <filesystem>

namespace clusterd::tool::setup {

std::string own_program() {
    return std::filesystem::read_symlink("/proc/self/exe");
}

std::vector<std::string> clusterctl_command(std::vector<std::string> arguments) {
    // The socket is named so that no variable of the environment can lead the command to another cluster.
    arguments.insert(arguments.begin(), {own_program(), "--json", "--socket", Options().socket, "--timeout", "2min"});
    return arguments;
}

Stop clusterctl_failure(std::string_view errors, std::string const& otherwise) {
    constexpr std::string_view prefix = "clusterctl: ";
    std::size_t const start = errors.rfind(prefix);
    return {exit_failed, start == std::string_view::npos ? otherwise : std::string(trim_end(errors.substr(start + prefix.size())))};
}

std::string run_clusterctl(std::vector<std::string> arguments, std::string_view input) {
    os::ProgramResult result =
        os::run_program(clusterctl_command(std::move(arguments)), {.timeout = std::chrono::minutes(3), .input = input});
    if (!result.failure.empty()) throw clusterctl_failure(result.err, result.failure);
    return std::move(result.out);
}

}  // namespace clusterd::tool::setup
