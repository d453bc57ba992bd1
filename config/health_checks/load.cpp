// The descriptor of <health type="load">.
#include "config/common_attributes.hpp"
#include "config/types.hpp"

namespace clusterd {

TypeInfo load_check() {
    std::vector<Attribute> attributes{
        percent_attribute("degraded", "the result is 'degraded' if the load average reaches this percentage of the number of CPUs",
                          "400", "100000"),
        percent_attribute("failed",
                          "the check fails if the load average reaches this percentage of the number of CPUs; 0 means never", "0",
                          "100000"),
    };
    return {
        .name = "load",
        .description =
            "checks this node's one-minute load average, as a percentage of the number of CPUs (100 means a load of 1 per CPU)",
        .attributes = std::move(attributes),
        .example = R"(<health type="load" degraded="300" every="10s"/>)",
        .checks_the_node = true,
    };
}

}  // namespace clusterd
