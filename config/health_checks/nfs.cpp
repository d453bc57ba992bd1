// The descriptor of <health type="nfs">.
#include "config/common_attributes.hpp"
#include "config/types.hpp"

namespace clusterd {

TypeInfo nfs_check() {
    std::vector<Attribute> attributes{
        server_address_attribute(),
        server_port_attribute("2049"),
        {.name = "version",
         .kind = AttributeKind::integer,
         .description = "the NFS version that the server must support",
         .default_value = "4",
         .min = "3",
         .max = "4"},
    };
    return {
        .name = "nfs",
        .description = "checks that an NFS server responds for a given protocol version",
        .attributes = std::move(attributes),
        .example = R"(<health type="nfs" address="10.0.0.100" every="5s"/>)",

    };
}

}  // namespace clusterd
