// The descriptor of the resource type <process>.
#include "config/common_attributes.hpp"
#include "config/resource_types/habits.hpp"
#include "config/resource_types/trial_attribute.hpp"
#include "config/resource_types/udp_ports.hpp"
#include "config/types.hpp"

namespace clusterd {

TypeInfo process_type() {
    std::vector<Attribute> attributes{
        {.name = "command",
         .kind = AttributeKind::command,
         .description = "the command to run; the program must stay in the foreground",
         .required = true},
        {.name = "stop-command",
         .kind = AttributeKind::command,
         .description = "a command that stops the process; if this attribute is set, the attribute 'stop-signal' is not used"},
        {.name = "stop-signal",
         .kind = AttributeKind::choice,
         .description = "the signal that stops the process",
         .default_value = "TERM",
         .choices = {"TERM", "INT", "QUIT", "HUP", "USR1", "USR2", "WINCH", "KILL"}},
        {.name = "stop-timeout",
         .kind = AttributeKind::duration,
         .description = "how long clusterd waits after the stop signal or stop command; processes that are still running after "
                        "this time are killed",
         .default_value = "10s",
         .max = "1d"},
        environment_attribute(),
        environment_file_attribute(),
        run_as_user_attribute(),
        working_directory_attribute(),
        {.name = "ready",
         .kind = AttributeKind::ready,
         .description = "when the resource is considered online. started: the process has started; tcp: the port accepts "
                        "connections; http: the process responds to an HTTP request; file: the file exists",
         .default_value = "started"},
        warm_attribute(),
        runs_attribute(),
        trial_attribute(),
        udp_ports_attribute(),
        fault_follows_attribute(),
    };
    return {
        .name = "process",
        .description =
            "a foreground process that clusterd starts and supervises; clusterd detects immediately when the process exits",
        .attributes = std::move(attributes),
        .example = R"(<process name="web-server" command="/usr/sbin/nginx -g 'daemon off;'" stop-signal="QUIT" ready="tcp:80"/>)",
        .traits = {.may_freeze = true},
        .runs_program = true,
        .is_server = true,
        .may_use_storage = true,
        .awaits_port = true,
        .stop_is_verifiable = [](ResourceSpec const&) { return true; },
        .server_units = workload_manager_units(),
        .may_repeat_stop = [](ResourceSpec const& process) { return !process.attributes.contains("stop-command"); },
        .validate = validate_udp_ports,
    };
}

}  // namespace clusterd
