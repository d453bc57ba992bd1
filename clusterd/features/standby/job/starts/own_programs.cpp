// Checks that clusterd's programs and their libraries could be loaded again.
#include "clusterd/features/standby/job/starts/start_jobs.hpp"
#include "resources/common/inspection_tools.hpp"

#include <fmt/format.h>

#include <dlfcn.h>
#include <sys/stat.h>
#include <cstdio>
#include <filesystem>
#include <fstream>
#include <sstream>

namespace clusterd {
namespace {

std::vector<std::string> own_program_paths(std::string const& run_dir) {
    std::error_code error;
    std::filesystem::path const folder = std::filesystem::read_symlink("/proc/self/exe", error).parent_path();
    std::vector<std::string> paths{folder / "clusterd-worker", folder / "clusterd-disk"};
    int guard = 0;
    std::ifstream(run_dir + "/guard.pid") >> guard;
    std::filesystem::path running = std::filesystem::read_symlink(fmt::format("/proc/{}/exe", guard), error);
    if (!error) paths.push_back(running.replace_filename("clusterd"));
    return paths;
}

// It changes when a program or the directory of the system's libraries does.
std::string stamp_of_programs(std::vector<std::string> paths, SelfCheckResult& result) {
    paths.emplace_back("/etc/ld.so.cache");
    if (Dl_info libc{}; dladdr(stdin, &libc) != 0) paths.push_back(std::filesystem::path(libc.dli_fname).parent_path());
    std::string stamp;
    for (std::string const& path : paths) {
        watch_for_self_check(path, result);
        struct stat status{};
        if (stat(path.c_str(), &status) == 0) stamp += fmt::format("{}.{} ", status.st_ctim.tv_sec, status.st_ctim.tv_nsec);
    }
    return stamp;
}

// With this variable, the loader lists the libraries instead of running the program.
std::string why_not_loadable(std::string const& program) {
    if (find_program(program).empty()) return program + " is missing or is not executable";
    InspectionOutput const listed = run_for_inspection({program, "--version"}, {"LD_TRACE_LOADED_OBJECTS=1"});
    std::istringstream lines(listed.output);
    for (std::string line; std::getline(lines >> std::ws, line);)
        if (line.find("not found") != std::string::npos) return fmt::format("{} lacks a library ({})", program, line);
    return listed.exit_code == -1 || listed.exit_code == 127 ? program + " cannot be loaded" : std::string();
}

}  // namespace

// This job itself shows that cluster-agent can be loaded.
void check_own_programs(SelfCheckRequest const& request, SelfCheckResult& result) {
    if (result.installing) return;
    std::vector<std::string> const programs = own_program_paths(request.run_dir);
    result.programs_stamp = stamp_of_programs(programs, result);
    if (result.programs_stamp == request.programs_stamp) return;
    auto const report = [&](std::string const& problem) {
        result.needs.push_back({.message = problem, .next = "Reinstall the package of that file on " + request.node + "."});
        result.programs_stamp.clear();
    };
    for (std::string const& program : programs)
        if (std::string const problem = why_not_loadable(program); !problem.empty()) report(problem);
    if (request.needs_curl && dlopen("libcurl.so.4", RTLD_LAZY | RTLD_LOCAL) == nullptr)
        report("libcurl.so.4, which the witness needs, cannot be loaded");
}

}  // namespace clusterd
