// The descriptor of <health type="unit">.
#include "config/types.hpp"

namespace clusterd {

TypeInfo unit_check() {
    std::vector<Attribute> attributes{
        {.name = "unit", .kind = AttributeKind::unit, .description = "the systemd unit that must be active", .required = true},
    };
    return {
        .name = "unit",
        .description = "checks that a systemd unit is active; useful for a server that runs on both nodes",
        .attributes = std::move(attributes),
        .example = R"(<health type="unit" unit="smbd.service" every="5s"/>)",
        .names_unit = true,
    };
}

}  // namespace clusterd
