// See readiness_check.hpp.
#include "resources/common/readiness_check.hpp"

#include "clusterd/platform/os/clock.hpp"
#include "resources/common/inspection_tools.hpp"
#include "resources/driver.hpp"

#include <sys/stat.h>

namespace clusterd {

std::string ReadinessCheck::attribute(std::string const& name) const {
    auto const entry = resource.attributes.find(name);
    return entry == resource.attributes.end() ? std::string() : entry->second;
}

void ReadinessCheck::fail(std::string problem, std::string next_step) {
    found.lacks.push_back({.message = std::move(problem), .next = std::move(next_step), .definite = true});
}

void ReadinessCheck::doubt(std::string problem, std::string next_step) {
    found.lacks.push_back({.message = std::move(problem), .next = std::move(next_step)});
}

void ReadinessCheck::require_program(std::string const& program, std::string const& package) {
    if (find_program(program).empty()) fail(program + " isn't installed", "install the package " + package);
}

void ReadinessCheck::require_directory(std::string const& path, std::string const& role) {
    struct stat status{};
    if (stat(path.c_str(), &status) != 0)
        fail(role + " " + path + " does not exist", "mkdir -p " + path);
    else if (!S_ISDIR(status.st_mode))
        fail(role + " " + path + " isn't a directory", "replace the file with a directory, as on the other node");
}

void ReadinessCheck::require_no_obstacle() {
    if (context == nullptr || !found.lacks.empty()) return;
    std::string obstacle = make_driver(resource, *context)->obstacle(boot_now() + readiness_query_timeout);
    if (!obstacle.empty()) fail(std::move(obstacle), "");
}

}  // namespace clusterd
