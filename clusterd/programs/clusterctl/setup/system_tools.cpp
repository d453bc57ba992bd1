// See system_tools.hpp.
#include "clusterd/programs/clusterctl/setup/system_tools.hpp"

#include "clusterd/core/model/text.hpp"
#include "clusterd/programs/clusterctl/commands/child_program.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <filesystem>

namespace clusterd::tool::setup {

std::string run_systemctl(std::vector<std::string> arguments) {
    arguments.insert(arguments.begin(), "systemctl");
    ProgramResult result = run_program(arguments, std::chrono::minutes(3));
    if (result.failure.empty()) return std::move(result.out);
    std::string_view errors = result.err;
    std::erase(arguments, "--");
    std::string_view const cause = errors.empty() ? result.failure : pop_line(errors);
    throw Stop{exit_failed, fmt::format("'{}' failed: {}", fmt::join(arguments, " "), trim_end(cause, ". "))};
}

std::map<std::string, std::string> unit_properties(std::string const& unit, std::string const& names) {
    std::string const output = run_systemctl({"show", "--property=" + names, "--", unit});
    std::map<std::string, std::string> properties;
    for (std::string_view const line : split_lines(output))
        if (std::size_t const equals = line.find('='); equals != std::string_view::npos)
            properties.emplace(line.substr(0, equals), line.substr(equals + 1));
    return properties;
}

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
    ProgramResult result = run_program(clusterctl_command(std::move(arguments)), std::chrono::minutes(3), input);
    if (!result.failure.empty()) throw clusterctl_failure(result.err, result.failure);
    return std::move(result.out);
}

}  // namespace clusterd::tool::setup
