// See system_tools.hpp.
#include "clusterd/programs/clusterctl/setup/system_tools.hpp"

#include "clusterd/core/model/text.hpp"
#include "clusterd/programs/clusterctl/child_program.hpp"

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

std::string run_clusterctl(std::vector<std::string> arguments, std::string_view input) {
    // The socket is named so that no variable of the environment can lead the command to another cluster.
    arguments.insert(arguments.begin(), {own_program(), "--json", "--socket", Options().socket, "--timeout", "100s"});
    ProgramResult result = run_program(std::move(arguments), std::chrono::minutes(4), input);
    if (result.failure.empty()) return std::move(result.out);
    constexpr std::string_view prefix = "clusterctl: ";
    std::size_t const start = result.err.rfind(prefix);
    std::string const message(start == std::string::npos ? result.failure : trim_end(result.err.substr(start + prefix.size())));
    throw Stop{exit_failed, message};
}

}  // namespace clusterd::tool::setup
