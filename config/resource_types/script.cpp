// The descriptor of the resource type <script>.
#include "config/common_attributes.hpp"
#include "config/types.hpp"

namespace clusterd {

TypeInfo script_type() {
    std::vector<Attribute> attributes{
        {.name = "start",
         .kind = AttributeKind::command,
         .description =
             "the command that starts the resource and then exits with status 0; the command may leave processes running",
         .required = true},
        {.name = "stop",
         .kind = AttributeKind::command,
         .description = "the command that stops the resource and then exits with status 0; the command must also succeed if the "
                        "resource is already stopped",
         .required = true},
        {.name = "status",
         .kind = AttributeKind::command,
         .description = "the command that reports the state: exit status 0 means online, 3 or 7 means offline, and any other exit "
                        "status means failed",
         .required = true},
        environment_attribute(),
        environment_file_attribute(),
        run_as_user_attribute(),
        working_directory_attribute(),
        {.name = "status-every",
         .kind = AttributeKind::duration,
         .description = "the interval between runs of the status command while the resource is online",
         .default_value = "10s",
         .min = "100ms",
         .max = "1d"},
        runs_attribute(),
    };
    return {
        .name = "script",
        .description = "a resource that is controlled by your own start, stop and status commands",
        .attributes = std::move(attributes),
        .example = R"(<script name="job" start="/opt/job/ctl start" stop="/opt/job/ctl stop" status="/opt/job/ctl status"/>)",
        .runs_program = true,
        .may_use_storage = true,
        .server_units = workload_manager_units(),
    };
}

}  // namespace clusterd
