// The descriptor of the resource type <process>.
#include "config/common_attributes.hpp"
#include "config/types.hpp"

namespace clusterd {

TypeInfo process_type() {
    std::vector<Attribute> attributes{
        {.name = "command",
         .kind = AttributeKind::command,
         .description = "the command to run; it must stay in the foreground",
         .required = true},
        {.name = "stop-command",
         .kind = AttributeKind::command,
         .description = "a command that stops the process, used instead of stop-signal"},
        {.name = "stop-signal",
         .kind = AttributeKind::choice,
         .description = "the signal that stops the process",
         .default_value = "TERM",
         .choices = {"TERM", "INT", "QUIT", "HUP", "USR1", "USR2", "WINCH", "KILL"}},
        {.name = "stop-timeout",
         .kind = AttributeKind::duration,
         .description = "processes that still run this long after the stop signal or stop command are killed",
         .default_value = "10s",
         .max = "1d"},
        environment_attribute(),
        environment_file_attribute(),
        run_as_user_attribute(),
        working_directory_attribute(),
        {.name = "ready",
         .kind = AttributeKind::ready,
         .description = "when the resource is considered online: once the process has started, its TCP port accepts connections, "
                        "it responds to an HTTP request, or a file exists",
         .default_value = "started"},
        warm_attribute(),
    };
    return {
        .name = "process",
        .description = "a foreground process that clusterd starts and supervises; its exit is detected immediately",
        .attributes = std::move(attributes),
        .example = R"(<process name="web-server" command="/usr/sbin/nginx -g 'daemon off;'" stop-signal="QUIT" ready="tcp:80"/>)",
        .runs_program = true,
        .is_server = true,
        .may_use_storage = true,
        .server_units = workload_manager_units(),
        .may_repeat_stop = [](ResourceSpec const& process) { return !process.attributes.contains("stop-command"); },
    };
}

}  // namespace clusterd
