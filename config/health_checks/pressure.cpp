// The descriptor of <health type="pressure">.
#include "config/common_attributes.hpp"
#include "config/types.hpp"

namespace clusterd {

TypeInfo pressure_check() {
    std::vector<Attribute> attributes{
        {.name = "of",
         .kind = AttributeKind::choice,
         .description = "the kind of pressure to check",
         .required = true,
         .choices = {"cpu", "memory", "io"}},
        percent_attribute("degraded",
                          "the result is 'degraded' if processes waited for CPU, memory or I/O during at least this percentage of "
                          "the last 10 seconds",
                          "60", "100000"),
        percent_attribute("failed",
                          "the check fails if processes waited for CPU, memory or I/O during at least this percentage of the last "
                          "10 seconds; 0 means never",
                          "0", "100000"),
    };
    return {
        .name = "pressure",
        .description =
            "checks how long this node's processes wait for CPU, memory or I/O (the kernel's pressure stall information)",
        .attributes = std::move(attributes),
        .example = R"(<health type="pressure" of="memory" degraded="30" every="10s"/>)",
        .checks_the_node = true,
    };
}

}  // namespace clusterd
