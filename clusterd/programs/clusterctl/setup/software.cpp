// See software.hpp.
#include "clusterd/programs/clusterctl/setup/software.hpp"

#include "clusterd/core/model/text.hpp"
#include "clusterd/programs/clusterctl/commands/child_program.hpp"
#include "clusterd/programs/clusterctl/setup/system_tools.hpp"

#include <unistd.h>
#include <algorithm>
#include <filesystem>
#include <iterator>

namespace clusterd::tool::setup {
namespace {

std::string locate_one_program(std::string const& name) {
    if (name.empty() || name.starts_with('/')) return ::access(name.c_str(), F_OK) == 0 ? name : "";
    for (char const* const directory : {"/usr/local/sbin/", "/usr/local/bin/", "/usr/sbin/", "/usr/bin/", "/sbin/", "/bin/"})
        if (::access((directory + name).c_str(), F_OK) == 0) return directory + name;
    return {};
}

std::string package_of_one_path(std::string const& path) {
    constexpr std::chrono::seconds limit{30};
    std::error_code ignored;
    // dpkg knows a file only by the path in its package, which may be /sbin for a file in /usr/sbin.
    for (std::string const& spelling :
         {path, path.starts_with("/usr/") ? path.substr(4) : "/usr" + path, std::filesystem::canonical(path, ignored).string()}) {
        if (spelling.empty()) continue;
        ProgramResult const found = run_program({"env", "LC_ALL=C", "dpkg-query", "--search", "--", spelling}, limit);
        for (std::string_view const line : split_lines(found.out))
            if (std::string_view const name = line.substr(0, line.find_first_of(":,")); name.find(' ') == std::string_view::npos)
                return std::string(name);
    }
    ProgramResult const found = run_program({"rpm", "--query", "--queryformat", "%{NAME}\\n", "--file", path}, limit);
    return found.failure.empty() ? found.out.substr(0, found.out.find('\n')) : "";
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

std::vector<std::string> paths_of_unit(std::string const& unit) {
    auto properties = unit_properties(unit, "FragmentPath,SourcePath,ExecStart");
    // systemd prints a command as "{ path=/usr/sbin/nginx ; argv[]=... }".
    constexpr std::string_view start = "{ path=";
    std::string const& command = properties["ExecStart"];
    return {properties[properties["SourcePath"].empty() ? "FragmentPath" : "SourcePath"],
            command.starts_with(start) ? command.substr(start.size(), command.find(" ;") - start.size()) : ""};
}

}  // namespace clusterd::tool::setup
