#include "clusterd/features/data/machine/files/running/programs.hpp"

#include "clusterd/core/model/text.hpp"
#include "clusterd/platform/machine/packages/package_manager.hpp"
#include "clusterd/platform/machine/writers.hpp"
#include "clusterd/platform/os/files.hpp"
#include "clusterd/platform/os/run_child.hpp"
#include "clusterd/platform/os/systemctl.hpp"
#include "config/text/words.hpp"

#include <fmt/format.h>

#include <pwd.h>
#include <unistd.h>
#include <filesystem>

namespace clusterd::files {
namespace {

constexpr Duration file_program_timeout = std::chrono::seconds(30);

// The program gets none of the caller's environment, and nothing that it starts outlives it.
Result<os::RunResult> run_isolated(std::vector<std::string> argv, std::map<int, int> descriptors = {}) {
    std::vector<std::string> environment{"PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", "LANG=C.UTF-8"};
    return os::run_child({.argv = std::move(argv),
                          .environment = std::move(environment),
                          .descriptors = std::move(descriptors),
                          .own_process_group = true,
                          .parent_death_signal = SIGKILL},
                         {.timeout = file_program_timeout, .kill_leftovers = true});
}

// A path may be a part of an argument, as in --config=/etc/app.conf or in a shell's command.
Paths paths_in_argument(std::string const& word) {
    Paths paths;
    for (std::size_t start = word.find('/'); start != std::string::npos;) {
        std::size_t const end = word.find_first_of(" \t\n'\";&|<>),:", start);
        paths.insert({word.substr(start), word.substr(start, end - start)});
        start = word.find('/', end);
    }
    return paths;
}

// Returns the explanation for a message.
std::string drop_validation_rights(std::vector<std::string>& argv, std::vector<std::string> paths) {
    std::error_code error;
    for (std::string const& word : argv)
        for (std::string const& path : paths_in_argument(word))
            if (std::filesystem::is_regular_file(path, error)) paths.push_back(path);
    auto const writers = machine::find_other_writers(paths);
    if (!writers) return {};
    constexpr uid_t nobody = 65534;
    passwd user{}, *found = nullptr;
    std::array<char, 16384> buffer{};
    if (writers->only_user) ::getpwuid_r(*writers->only_user, &user, buffer.data(), buffer.size(), &found);
    bool const is_known = found != nullptr;
    argv.insert(argv.begin(), {"/usr/bin/setpriv", fmt::format("--reuid={}", is_known ? user.pw_uid : nobody),
                               fmt::format("--regid={}", is_known ? user.pw_gid : nobody),
                               is_known ? "--init-groups" : "--clear-groups", "--no-new-privs", "--"});
    return fmt::format(" (it ran as {}, because not only root can write {})", is_known ? user.pw_name : "nobody", writers->example);
}

}  // namespace

Rejection run_validation(FilesSpec const& files, std::vector<std::string> also_read) {
    also_read.push_back(files.path);
    auto argv = split_words(files.validate);
    if (!argv || argv->empty()) return {"the validate command is empty"};
    std::string const program = "the validate command " + argv->front();
    // Without -z, BIND's test reads no zone file.
    if (name_of(argv->front()) == "named-checkconf") argv->insert(argv->begin() + 1, "-z");
    std::string const account = ::geteuid() == 0 ? drop_validation_rights(*argv, std::move(also_read)) : "";
    auto const ran = run_isolated(*argv);
    if (!ran) return {fmt::format("{} cannot be run: {}", program, ran.error())};
    if (ran->success()) return {};
    return {fmt::format("{} {}{}", program, ran->end == os::RunEnd::timed_out ? "did not end within 30 s" : "failed", account),
            std::string(trim(ran->output))};
}

Paths packaged_files(std::string const& root, Paths const& paths) {
    constexpr std::size_t most_checked = 200;
    if (!root.starts_with("/etc/") || paths.size() > most_checked) return {};
    std::set<std::string> files;
    for (std::string const& path : paths) files.insert(joined(root, path));
    auto const unchanged = machine::package_manager().unchanged_configuration(files);
    Paths packaged;
    for (std::string const& path : paths)
        if (unchanged.contains(joined(root, path))) packaged.insert(path);
    return packaged;
}

std::string reload_unit(std::string const& unit, std::string& invocation) {
    auto const is_running = [&unit] {
        auto const state = systemctl::run({"is-active", "--", unit}, file_program_timeout);
        return state.code == 0 || trim(state.out) == "activating";
    };
    if (!is_running()) return {};
    auto const current = systemctl::property(unit, "InvocationID", file_program_timeout);
    if (current && invocation.empty()) invocation = *current;
    if (current && invocation != *current) return {};
    if (systemctl::order({"reload", "--job-mode=fail", "--", unit}, file_program_timeout) || !is_running()) return {};
    return fmt::format("'systemctl reload {}' failed; see its journal, or restart it", unit);
}

bool defines_unit(std::string const& path) {
    for (char const* const directory : {"/systemd/system/", "/systemd/system.control/", "/containers/systemd/", "/etc/init.d/"})
        if (path.find(directory) != std::string::npos) return true;
    // A linked unit can be anywhere.
    return path.ends_with(".service") || path.ends_with(".socket") || path.ends_with(".timer");
}

bool reload_unit_definitions() {
    return !systemctl::is_available() || systemctl::run({"daemon-reload"}, file_program_timeout).code == 0;
}

bool reload_apparmor() {
    return !systemctl::is_available() || systemctl::run({"reload-or-restart", "apparmor.service"}, file_program_timeout).code == 0;
}

std::string unified_diff(std::array<std::string, 2> const& labels, std::array<std::string, 2> const& contents) {
    auto const before = os::memory_file("before", contents[0]), after = os::memory_file("after", contents[1]);
    if (!before || !after) return "The contents differ.\n";
    auto const ran = run_isolated({"diff", "-u", "--label", labels[0], "--label", labels[1], "/proc/self/fd/3", "/proc/self/fd/4"},
                                  {{3, before->get()}, {4, after->get()}});
    if (!ran) return fmt::format("The contents differ, and diff cannot be run: {}\n", ran.error());
    return ran->output.size() < os::RunOptions{}.max_output ? ran->output : ran->output + "\nThe rest is left out.\n";
}

}  // namespace clusterd::files
