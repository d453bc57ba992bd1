#include "clusterd/features/protect/machine/containers/starters.hpp"

#include "clusterd/core/model/text.hpp"
#include "clusterd/platform/machine/service/processes.hpp"
#include "clusterd/platform/machine/system.hpp"
#include "clusterd/platform/machine/texts.hpp"
#include "clusterd/platform/os/systemctl.hpp"
#include "config/file_sets.hpp"
#include "config/profiles/profile.hpp"

#include <pwd.h>
#include <sys/stat.h>
#include <algorithm>
#include <filesystem>

namespace clusterd::applications {
namespace {

using procedures::Texts;

std::string last_part_of(std::string const& path) {
    return path.substr(path.rfind('/') + 1);
}

Texts command_line_of(std::string const& process) {
    return machine::describe_service({.processes = {process}}, {.invocation = true}).looks.front().arguments;
}

bool has_word(Starter const& starter, Texts const& wanted) {
    return std::ranges::any_of(starter.words,
                               [&wanted](std::string const& word) { return matches_any(wanted, last_part_of(word)); });
}

bool has_words(Starter const& starter, std::string_view first, std::string_view second) {
    auto const is_pair = [&](std::string const& word, std::string const& next) { return word == first && next == second; };
    return std::ranges::adjacent_find(starter.words, is_pair) != starter.words.end();
}

bool runs_compose(Starter const& starter) {
    return has_word(starter, {"docker-compose", "podman-compose", "compose"}) && has_word(starter, {"up", "start"});
}

void add_starter_words(Starter& starter, std::string_view text) {
    for (std::string_view const line : split_lines(text))
        if (!trim(line).starts_with('#'))
            std::ranges::copy(machine::words_between(line, " \t\"'=;&|()\\"), std::back_inserter(starter.words));
}

void add_starter_processes(Starter& starter) {
    for (std::string const& process : machine::processes_in_cgroup(starter.cgroup)) {
        std::string const program(trim(machine::text_of_file("/proc/" + process + "/comm")));
        if (program.empty() || machine::cgroup_of_process(process).find("/libpod-") != std::string::npos) continue;
        if (!matches_any(
                {"docker*", "podman*",   "conmon",    "exe",     "*sh",          "sleep",   "tail",           "tee",
                 "cat",     "logger",    "runc",      "crun",    "aardvark-dns", "dnsmasq", "fuse-overlayfs", "slirp4netns",
                 "pasta*",  "catatonit", "rootless*", "(sd-pam)"},
                program))
            starter.other_program = program;
        else if (program.starts_with("docker") || program.starts_with("podman"))
            for (std::string const& word : command_line_of(process)) add_starter_words(starter, word);
    }
}

// ExecStart has the form "{ path=PROGRAM ; argv[]=WORDS ; ... }".
Starter starter_with(std::map<std::string, std::string>& properties) {
    Starter starter{.unit = properties["Id"],
                    .is_active = properties["ActiveState"] == "active",
                    .user = properties["User"],
                    .directory = std::string(trim(properties["WorkingDirectory"], "-!")),
                    .cgroup = properties["ControlGroup"]};
    add_starter_words(starter, properties["ExecStart"]);
    for (std::string const& word : Texts(starter.words))
        if (word.starts_with('/') && !lies_within(word, "/usr/bin") && !lies_within(word, "/usr/sbin") &&
            !lies_within(word, "/etc/init.d"))
            if (std::string const text = machine::text_of_file(word); text.starts_with("#!") && text.find("sh") < text.find('\n'))
                add_starter_words(starter, text);
    return starter;
}

// Compose records the project's directory and files, and Compose 1 may record a file as it was given.
bool starts_project(Starter const& starter, Container const& container) {
    std::string const directory = container.label("com.docker.compose.project.working_dir");
    for (char const* const option : {"-p", "--project-name"})
        if (has_words(starter, option, container.project())) return true;
    if (directory.empty()) return false;
    auto const is_there = [&](std::filesystem::path const& word) {
        std::error_code error;
        std::filesystem::path const path = starter.directory / word;
        bool const is_file = word.extension() == ".yml" || word.extension() == ".yaml";
        return (is_file || word.is_absolute()) &&
               std::filesystem::equivalent(is_file ? path.parent_path() : path, directory, error);
    };
    return is_there(starter.directory) || std::ranges::any_of(starter.words, is_there);
}

bool starts_by_name(Starter const& starter, Container const& container) {
    if (has_words(starter, "--name", container.name())) return true;
    for (auto word = starter.words.begin(); (word = std::find(word, starter.words.end(), "start")) != starter.words.end();)
        for (++word;
             word != starter.words.end() && *word != "ignore_errors" && !matches_any({"docker", "podman"}, last_part_of(*word));
             ++word)
            if (*word == container.name() || *word == container.id) return true;
    return false;
}

// The processes of a program that do not belong to root, with their accounts.
std::map<std::string, std::string> rootless_processes(std::string const& program) {
    std::map<std::string, std::string> found;
    for (std::string const& path : machine::paths_matching("/proc/[0-9]*")) {
        struct stat status{};
        if (::stat(path.c_str(), &status) != 0 || status.st_uid == 0 || trim(machine::text_of_file(path + "/comm")) != program)
            continue;
        passwd const* const account = ::getpwuid(status.st_uid);
        found[last_part_of(path)] = account != nullptr ? account->pw_name : std::to_string(status.st_uid);
    }
    return found;
}

}  // namespace

std::vector<Starter> container_starters() {
    auto units = systemctl::properties_of_all(
        "*.service", "Id,ActiveState,UnitFileState,ExecStart,User,WorkingDirectory,ControlGroup", systemctl::query_timeout);
    if (!units) return {};
    std::vector<Starter> starters;
    for (systemctl::Properties& properties : *units) {
        Starter starter = starter_with(properties);
        bool const is_wanted = starter.is_active || properties["UnitFileState"] == "enabled";
        if (!is_wanted || !has_word(starter, {"docker", "podman", "docker-compose", "podman-compose"}) ||
            !has_word(starter, {"run", "start", "up"}) || starter.unit == "podman-restart.service")
            continue;
        add_starter_processes(starter);
        starter.creates_containers = !runs_compose(starter) && has_word(starter, {"run", "create"});
        starters.push_back(std::move(starter));
    }
    return starters;
}

bool starts(Starter const& starter, Container const& container, std::vector<Container> const& all) {
    if (!has_word(starter, {container.engine(), "docker-compose", "podman-compose", "docker"})) return false;
    if (container.label("PODMAN_SYSTEMD_UNIT") == starter.unit) return true;
    if (container.monitor != 0 && !starter.cgroup.empty() &&
        lies_within(machine::cgroup_of_process(std::to_string(container.monitor)), starter.cgroup))
        return true;
    if (runs_compose(starter)) return !container.project().empty() && starts_project(starter, container);
    if (starts_by_name(starter, container)) return true;
    // Only its image tells which container an anonymous `docker run` has made.
    auto const has_image = [&starter](Container const& each) {
        return each.is_running && each.engine() == "docker" && each.project().empty() &&
               std::ranges::count(starter.words, each.image_name) > 0;
    };
    return starter.creates_containers && std::ranges::count(starter.words, "--name") == 0 && has_image(container) &&
           std::ranges::count_if(all, has_image) == 1;
}

std::string rootless_owner_of(std::string const& name) {
    for (auto const& [process, account] : rootless_processes("conmon")) {
        Texts const words = command_line_of(process);
        auto const option = std::ranges::find(words, "-n");
        std::string const container = words.end() - option > 1 ? option[1] : "";
        Texts const cgroups = machine::words_between(machine::cgroup_of_process(process), "/");
        if (container == name || container.starts_with(name + "_") || std::ranges::count(cgroups, name + ".service") > 0 ||
            std::ranges::count(cgroups, name) > 0)
            return account;
    }
    return {};
}

std::string owner_of_rootless_docker() {
    auto const daemons = rootless_processes("dockerd");
    return daemons.empty() ? "" : daemons.begin()->second;
}

}  // namespace clusterd::applications
