// The descriptor of <health type="command">.
#include "config/common_attributes.hpp"
#include "config/types.hpp"

namespace clusterd {

TypeInfo command_check() {
    std::vector<Attribute> attributes{
        {.name = "command",
         .kind = AttributeKind::command,
         .description = "the program and its arguments; its first line of output is shown",
         .required = true},
        environment_file_attribute(),
    };
    return {
        .name = "command",
        .description = "runs a command: exit status 0 means ok, and any other means failed",
        .attributes = std::move(attributes),
        .example = R"(<health type="command" command="/usr/bin/pgrep -x haproxy" every="2s"/>)",

    };
}

}  // namespace clusterd
