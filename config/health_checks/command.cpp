// The descriptor of <health type="command">.
#include "config/common_attributes.hpp"
#include "config/types.hpp"

namespace clusterd {

TypeInfo command_check() {
    std::vector<Attribute> attributes{
        {.name = "command",
         .kind = AttributeKind::command,
         .description = "the program and its arguments; the first line of the program's output is shown in the check's result",
         .required = true},
        environment_file_attribute(),
    };
    return {
        .name = "command",
        .description = "runs a command: exit status 0 means ok, and any other exit status means failed",
        .attributes = std::move(attributes),
        .example = R"(<health type="command" command="/usr/bin/pgrep -x haproxy" every="2s"/>)",

    };
}

}  // namespace clusterd
