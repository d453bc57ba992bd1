// The one description of what a service uses on this machine. `protect`, trials, `compare` and status all work from it.
#pragma once

#include "clusterd/platform/os/systemctl.hpp"
#include "config/profiles/profile.hpp"

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

namespace clusterd::machine {

// Each part costs time, and some callers poll, so a caller names the parts that it needs.
struct ServiceParts {
    bool unit = false;     // It runs systemctl.
    bool command = false;  // It includes `unit`.
    bool drop_ins = false;
    bool configuration = false;
    // The rest are read from the processes, which needs root.
    bool status = false;
    bool invocation = false;
    bool environment = false;
    bool open_files = false;
    bool sockets = false;
    bool mapped_files = false;
    std::size_t most_descriptors = SIZE_MAX;  // Of each process, for `open_files` and `sockets`.
};

// One look at one process. The members stay empty if the process has ended.
struct ProcessDescription {
    std::string id = {};
    // The part `status`.
    std::string name = {}, state = {};
    std::vector<std::string> user_ids = {};   // The real, effective, saved and filesystem ID.
    std::vector<std::string> group_ids = {};  // The filesystem ID, and then the supplementary ones.
    std::uint64_t descriptor_slots = 0;       // It has at most so many open files.
    // The part `invocation`.
    std::vector<std::string> arguments = {};
    std::string directory = {}, root = {};
    // The part `environment`.
    std::vector<std::string> environment = {};
};

struct ServiceDescription {
    // The caller sets those of these three that its parts depend on.
    std::string unit = {};
    std::string program = {};                 // It selects the profile if there is no unit.
    std::vector<std::string> processes = {};  // Their IDs, as /proc spells them.

    // The part `unit`.
    bool is_complete = true;  // It is false if systemd has not responded.
    systemctl::Properties properties = {};
    std::vector<std::string> unit_files = {};  // The file and the drop-ins that systemd has loaded, except those of clusterd.
    // The part `command`.
    std::vector<std::string> environment_files = {};
    std::map<std::string, std::string> variables = {};  // From Environment= and those files.
    std::vector<std::string> command = {};              // The first ExecStart=, with the variables' values.
    // The part `drop_ins` has the administrator's, whether systemd has loaded them or not.
    std::vector<std::string> drop_ins = {};
    // The part `configuration`. walk_configuration() finds the files that these paths lead to.
    Profile profile = {};
    std::vector<std::string> configuration = {};

    // Each look at the processes adds to the remaining members.
    std::vector<ProcessDescription> looks = {};
    std::set<std::uint32_t> users = {};               // The part `status`.
    std::set<std::string> read = {}, written = {};    // The part `open_files`. `mapped_files` adds to the written ones.
    std::set<std::uint32_t> sockets = {};             // The part `sockets` has their inode numbers.
    std::set<std::string> programs = {};              // The part `mapped_files` has the executables and libraries.
    std::vector<std::string> deleted_libraries = {};  // It also has those whose files have been removed or replaced.

    // It is empty if the unit does not have the property.
    std::string property(std::string const& name) const;
};

// Adds the parts to `service`, as in describe_service({.unit = "nginx.service"}, {.command = true}). It blocks.
ServiceDescription describe_service(ServiceDescription service, ServiceParts const& parts);

// By the name that unit_of_process() gives.
using ServiceDescriptions = std::map<std::string, ServiceDescription>;

// Adds one look at every process but this one. Afterwards `processes` has only those that run now. It blocks.
void describe_running_services(ServiceDescriptions& services, ServiceParts const& parts);

// The words of the first command in the property ExecStart, with the variables' values. It is pure.
std::vector<std::string> expanded_command(std::string const& exec_start, std::map<std::string, std::string> variables);

}  // namespace clusterd::machine
