#include "clusterd/features/setup/command/software.hpp"

#include "clusterd/core/model/names.hpp"
#include "clusterd/features/protect/machine/group_software.hpp"
#include "clusterd/platform/machine/packages/package_manager.hpp"
#include "clusterd/platform/machine/system.hpp"
#include "clusterd/programs/clusterctl/procedures/system_tools.hpp"
#include "config/parse.hpp"

#include <unistd.h>
#include <algorithm>
#include <filesystem>
#include <iterator>

namespace clusterd::tool::setup {
namespace {

std::string locate_one_program(std::string const& name) {
    std::string const path = machine::program_path(name);
    return ::access(path.c_str(), F_OK) == 0 ? path : "";
}

// A link of the alternatives system belongs to no package, but its target does.
std::string package_of_one_path(std::string const& path) {
    std::error_code ignored;
    for (std::string const& spelling : {path, std::filesystem::canonical(path, ignored).string()}) {
        if (spelling.empty()) continue;
        if (auto const found = machine::package_manager().owners({spelling}); found && found->contains(spelling))
            return found->at(spelling);
    }
    return {};
}

}  // namespace

std::vector<std::string> locate_programs(std::vector<std::string> const& names) {
    std::vector<std::string> paths;
    std::ranges::transform(names, std::back_inserter(paths), locate_one_program);
    return paths;
}

std::vector<std::string> packages_of_paths(std::vector<std::string> const& paths) {
    std::vector<std::string> packages;
    std::ranges::transform(paths, std::back_inserter(packages), package_of_one_path);
    return packages;
}

std::vector<std::string> software_for_node(std::string const& xml, std::string const& node) {
    ParseResult const parsed = parse_config(xml, "the active configuration", Standing::counts);
    if (!parsed.spec) throw Stop{exit_failed, "the active configuration cannot be read"};
    auto const files = applications::software_files(applications::look_at_machine(1), *parsed.spec, find_node(*parsed.spec, node));
    return {files.begin(), files.end()};
}

}  // namespace clusterd::tool::setup
