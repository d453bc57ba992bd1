#include "clusterd/platform/machine/service/description.hpp"

#include "clusterd/core/model/text.hpp"
#include "clusterd/platform/machine/profiles.hpp"
#include "clusterd/platform/machine/service/processes.hpp"
#include "clusterd/platform/machine/system.hpp"
#include "clusterd/platform/machine/texts.hpp"
#include "clusterd/platform/os/unit_files.hpp"
#include "config/text/words.hpp"

#include <unistd.h>
#include <algorithm>

namespace clusterd::machine {
namespace {

bool is_drop_in_of_clusterd(std::string const& path) {
    return path.find("/zzz-clusterd") != std::string::npos;
}

void read_unit_part(ServiceDescription& service) {
    auto properties = systemctl::properties(service.unit, "", systemctl::query_timeout);
    service.is_complete = static_cast<bool>(properties);
    if (properties) service.properties = std::move(*properties);
    service.unit_files = words_between(service.property("FragmentPath") + " " + service.property("DropInPaths"), " ");
    std::erase_if(service.unit_files, is_drop_in_of_clusterd);
}

void read_command_part(ServiceDescription& service) {
    auto const assign = [&service](std::vector<std::string> const& lines) {
        for (std::string const& line : lines) service.variables[line.substr(0, line.find('='))] = line.substr(line.find('=') + 1);
    };
    if (auto const words = split_words(service.property("Environment"))) assign(*words);
    for (std::string const& file : words_between(service.property("EnvironmentFiles"), " ")) {
        if (!file.starts_with('/')) continue;
        service.environment_files.push_back(file);
        assign(effective_lines(file, text_of_file(file)));
    }
    service.command = expanded_command(service.property("ExecStart"), service.variables);
}

// systemd ignores hidden files.
void read_drop_ins_part(ServiceDescription& service) {
    for (char const* const base :
         {"/run/systemd/system.control/", "/run/systemd/system/", "/etc/systemd/system.control/", "/etc/systemd/system/"})
        for (auto const& path : unit_files::entries_of_directory(base + service.unit + ".d"))
            if (path.extension() == ".conf" && !path.filename().string().starts_with('.') && !is_drop_in_of_clusterd(path))
                service.drop_ins.push_back(path);
    std::ranges::sort(service.drop_ins);
}

void read_configuration_part(ServiceDescription& service) {
    service.profile = service.unit.empty() ? program_profile(service.program) : unit_profile(service.unit);
    service.configuration = expand_paths(service.profile.configuration);
}

}  // namespace

std::string ServiceDescription::property(std::string const& name) const {
    auto const found = properties.find(name);
    return found == properties.end() ? "" : found->second;
}

ServiceDescription describe_service(ServiceDescription service, ServiceParts const& parts) {
    if (parts.unit || parts.command) read_unit_part(service);
    if (parts.command) read_command_part(service);
    if (parts.drop_ins) read_drop_ins_part(service);
    if (parts.configuration) read_configuration_part(service);
    for (std::string const& process : service.processes) look_at_process(process, parts, service);
    return service;
}

void describe_running_services(ServiceDescriptions& services, ServiceParts const& parts) {
    for (auto& [unit, service] : services) service.processes.clear();
    for (std::string const& process : all_processes()) {
        if (process == std::to_string(::getpid())) continue;
        std::string const unit = unit_of_process(process);
        ServiceDescription& service = services[unit];
        service.unit = unit;
        service.processes.push_back(process);
        look_at_process(process, parts, service);
    }
}

// systemd prints a command as "{ path=/bin/a ; argv[]=/bin/a b ; ... }".
std::vector<std::string> expanded_command(std::string const& exec_start, std::map<std::string, std::string> variables) {
    std::size_t const start = exec_start.find("argv[]=");
    if (start == std::string::npos) return {};
    std::vector<std::string> command;
    for (std::string const& word : words_between(exec_start.substr(start + 7, exec_start.find(" ; ", start) - start - 7), " ")) {
        std::string const value = word.starts_with('$') ? variables[std::string(trim(word, "${}"))] : word;
        for (std::string& part : words_between(value, " \"'")) command.push_back(std::move(part));
    }
    return command;
}

}  // namespace clusterd::machine
