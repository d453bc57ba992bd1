// See installation.hpp.
#include "resources/commands/installation.hpp"

#include "clusterd/platform/os/secret_file.hpp"
#include "clusterd/platform/os/systemd_manager.hpp"
#include "config/attributes.hpp"
#include "config/text/words.hpp"
#include "resources/common/inspection_tools.hpp"

#include <fmt/format.h>

#include <unistd.h>
#include <algorithm>
#include <cerrno>

namespace clusterd {
namespace {

bool is_system_program(std::string const& program) {
    auto const folders = {"/bin/", "/sbin/", "/usr/bin/", "/usr/sbin/", "/usr/local/bin/", "/usr/local/sbin/"};
    return std::ranges::any_of(folders, [&](char const* folder) { return program.starts_with(folder); });
}

bool is_absent_path(std::string const& path) {
    return path.starts_with('/') && access(path.c_str(), F_OK) != 0 && errno == ENOENT;
}

std::string uninstalled_program(std::string const& program) {
    if (!find_program(program).empty()) return {};
    if (program.starts_with('/') && !is_absent_path(program))
        return fmt::format("{0} is not executable; run: chmod +x {0}", program);
    return program + " is not installed; install the program, or correct its name";
}

std::string uninstalled_user(std::string const& user) {
    Inspection ignored;
    if (user.find_first_not_of("0123456789") == std::string::npos || add_user_setting(user, ignored)) return {};
    return "there is no user " + user + "; create the user";
}

std::string uninstalled_unit(std::string const& unit, Instant deadline) {
    auto const systemd = SystemdManager::connect(deadline);
    if (!systemd) return {};
    auto const state = (*systemd)->state(unit);
    if (!state || state->runs()) return {};
    if (state->load == "not-found") return fmt::format("unit {} is not installed; install its package, or correct its name", unit);
    if (state->load == "masked") return fmt::format("unit {0} is masked; run: systemctl unmask {0}", unit);
    if (state->load != "loaded") return fmt::format("unit {0} cannot be loaded ({1}); see systemctl status {0}", unit, state->load);
    return uninstalled_user((*systemd)->account(unit).user);
}

std::string uninstalled_agent(std::string agent) {
    if (agent.starts_with("ocf:")) agent.erase(0, 4);
    std::ranges::replace(agent, ':', '/');
    return uninstalled_program(path_for_tests_or("CLUSTERD_OCF_ROOT", "/usr/lib/ocf") + "/resource.d/" + agent);
}

std::string uninstalled_command(Attributes const& given, std::string const& command) {
    auto const words = split_words(command);
    if (!words || words->empty()) return {};
    if (std::string user = uninstalled_user(given.text("user")); !user.empty()) return user;
    std::string const& program = words->front();
    std::string const secrets = given.text("environment-file");
    bool const provided = given.yes("files-provided", false);
    bool const has_usual_path = secrets.empty() && given.text("environment").find("PATH=") == std::string::npos;
    bool const is_searched = program.find('/') == std::string::npos && has_usual_path;
    if (is_searched || is_system_program(program) || (program.starts_with('/') && !provided))
        if (std::string missing = uninstalled_program(program); !missing.empty()) return missing;
    if (provided) return {};
    for (std::string const& path : {given.text("working-directory"), interpreted_script(*words)})
        if (is_absent_path(path)) return path + " does not exist; create it, or correct the path";
    if (secrets.empty()) return {};
    auto const read = read_secret_file(secrets);
    return read ? std::string() : read.error();
}

}  // namespace

std::string missing_installation(ResourceSpec const& resource, Instant deadline) {
    Attributes const given(resource.attributes);
    if (resource.type == "service") return uninstalled_unit(given.text("unit"), deadline);
    if (resource.type == "ocf") return uninstalled_agent(given.text("agent"));
    if (resource.type == "process") return uninstalled_command(given, given.text("command"));
    if (resource.type == "script") return uninstalled_command(given, given.text("start"));
    return {};
}

}  // namespace clusterd
