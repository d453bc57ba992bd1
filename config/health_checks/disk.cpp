// The descriptor of <health type="disk">.
#include "config/common_attributes.hpp"
#include "config/types.hpp"

namespace clusterd {

TypeInfo disk_check() {
    std::vector<Attribute> attributes{
        {.name = "path", .kind = AttributeKind::path, .description = "a directory on the filesystem to check", .required = true},
        percent_attribute("min-free", "the result is 'degraded' if less than this percentage of the space is free", "0", "100"),
    };
    return {
        .name = "disk",
        .description = "writes a small file, reads the file from the disk again, and compares the contents",
        .attributes = std::move(attributes),
        .example = R"(<health type="disk" path="/srv/web" min-free="5" every="10s" timeout="5s"/>)",
        .checks_the_node = true,
    };
}

}  // namespace clusterd
